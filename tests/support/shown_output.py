"""Compares the output that the manual shows with the output of the real command."""
import re

# Values that differ from run to run, and the word that replaces each of them.
VARYING = [(re.compile(pattern), word) for pattern, word in (
    (r"\b([a-z]+)_(?=[0-9A-Za-z]*\d)[0-9A-Za-z]{8,}\b", r"\1_ID"),
    (r"(?<=\b[Rr]un )[0-9a-hjkmnp-tv-z]{8}\b|((?<=\bid )|(?<=\bid: ))[0-9a-hjkmnp-tv-z]{8}\b", "ID"),
    (r"\b(today|Mon|Tue|Wed|Thu|Fri|Sat|Sun)(?= \d\d:)", "DATE"),
    (r"\b[0-9a-f]{12,}\b", "ID"),
    (r"\b((Mon|Tue|Wed|Thu|Fri|Sat|Sun),? )?\d{4}-\d\d-\d\d(?=\b|T)", "DATE"),
    (r"\d\d:\d\d(:\d\d(\.\d+)?)?(Z| ?[+-]\d\d:?\d\d| (UTC|[A-Z]{1,3}T)\b)?", "TIME"),
    (r"\b\d+(\.\d+){3}(:\d+)?", "ADDRESS"),
    (r"<?\b(\d+(\.\d+)? ?(ms|min|[smhd])( (?=\d+ ?[smh]))?)+\b", "DURATION"),
    (r"\b(just now|now|in DURATION|DURATION ago)\b", "WHEN"),
    (r"\b\d+(\.\d+)? ?([KMG]i?B|B|bytes)\b", "SIZE"),
)]


def steady_lines(text):
    for pattern, word in VARYING:
        text = pattern.sub(word, text)
    return [" ".join(line.split()) for line in text.splitlines() if line.strip()]


def missing_line(shown, printed):
    """The first line of `shown` that `printed` lacks, or None. The lines must have the same order, and "..." stands for any text."""
    remaining = iter(steady_lines(printed))
    for line in steady_lines(shown):
        pattern = ".*".join(re.escape(part.strip()) for part in line.split("..."))
        if line != "..." and not any(re.fullmatch(pattern, other) for other in remaining):
            return line
    return None

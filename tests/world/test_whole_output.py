# ctest: tier=main
"""The mail that takes the place of cron's has the whole output. tests/integration/alerts/test_long_output.py has several nodes and SMTP."""
import json
import re
import unittest

from support.world import Fleet

from support.world_cases import on_call

MIB = 1 << 20


def report(count, word="article"):
    """A command that prints lines of 32 bytes, and those lines."""
    line = f"{word} %0{30 - len(word)}"
    return f"seq -f '{line}.0f' {count}", "".join(f"{line}d\n" % number for number in range(1, count + 1))


class Case(on_call.Case):
    def setUp(self):
        super().setUp()
        self.mailer()

    def mailer(self, **fields):
        saves = f'cd {self.folder}; cat >input; printf %s "$CHRONOS_EVENT_TEXT" >variable; printf %s "$CHRONOS_EVENT_JSON" >json'
        self.api("PUT", "/notifiers/mail", {"command": saves, "on": ["recommended", "success"], "output": True, "skip_empty": True, **fields})

    def start(self, name, command, **fields):
        self.node.create(name=name, schedule="@manually", command=command, strict=False, **fields)
        return self.trigger(name)

    def mail(self):
        self.node.clock.step(15)
        return (self.folder / "input").read_text()

    def assertHas(self, part, text):
        self.assertTrue(part in text, f"{part[:200]!r}...{part[-200:]!r} is not in {text[:1500]!r}...{text[-500:]!r}")

    def check_cut(self, text, lines):
        """The text has whole lines from both ends, and the true number of the others' bytes."""
        head, left_out, tail = re.search(r"((?:article \d+\n)+)\.\.\. (\d+) bytes left out \.\.\.\n((?:article \d+\n)+)", text).groups()
        self.assertTrue(lines.startswith(head) and lines.endswith(tail))
        self.assertEqual(len(head) + int(left_out) + len(tail), len(lines))


class OnNodes(Case):
    def test_a_report_arrives_once_and_unchanged(self):
        command, lines = report(200)
        self.start("report", command)
        mail = self.mail()
        self.assertHas(f"\n{lines}", mail)
        self.assertEqual((mail.count(lines[3200:3232]), (self.folder / "variable").read_text()), (1, mail))

    def test_a_mebibyte_is_whole_and_stays_out_of_the_cluster(self):
        command, lines = report(MIB // 32)
        run = self.start("report", command)
        self.assertHas(lines, self.mail())

        variable = (self.folder / "variable").read_text()
        self.check_cut(variable, lines)
        self.assertGreater(len(variable), 115 << 10)
        self.assertEqual(json.loads((self.folder / "json").read_text())["events"][0]["execution"], run)

        middle = lines[MIB // 2:][:31].encode()
        having = {file.parent.name for file in self.node.data_dir.rglob("*") if file.is_file() and middle in file.read_bytes()}
        self.assertEqual(having, {"output"})

    def test_more_has_the_beginning_and_the_end(self):
        command, lines = report(3 * MIB // 32)
        self.start("report", command)
        mail = self.mail()
        for part in (lines[:MIB // 2 - 32], "bytes left out", lines[-MIB // 2 + 32:]):
            self.assertHas(part, mail)
        self.check_cut((self.folder / "variable").read_text(), lines)

    def test_several_runs_share_the_room(self):
        short, failing, long = report(100, "short"), report(300, "failing"), report(MIB // 32)
        self.start("short", short[0])
        self.start("failing", f"{failing[0]}; exit 3")
        for name in ("first", "second", "third"):
            self.start(name, long[0])
        mail = self.mail()
        for text in (mail, (self.folder / "variable").read_text()):
            text = re.sub("(?m)^ +", "", text)
            self.assertHas(short[1], text)
            self.assertHas(failing[1], text)
            self.assertEqual(text.count("bytes left out"), 3)
            self.check_cut(text, long[1])
        self.assertGreater(len(mail), MIB)

    def test_secrets_bytes_that_are_no_text_and_long_lines(self):
        self.api("PUT", "/variables/DB_PASSWORD", {"value": "correct-horse"})
        odd = r"""echo "is $DB_PASSWORD"; printf 'M\374ller\0 \033[31mred\033[0m\r\n.\n'; seq 3000 | sed 's/.*/ä/' | tr -d '\n'; echo"""
        self.start("odd", f"{report(100)[0]}; {odd}; {report(100)[0]}", env={"DB_PASSWORD": "${var:DB_PASSWORD}"})
        mail = self.mail()
        self.assertHas("\nis ********\nM\\xfcller\\x00 red\n.\nää", mail)
        self.assertEqual(mail.count("ä"), 3000)
        self.assertLess(max(map(len, mail.encode().splitlines())), 998)

    def test_other_notifiers_keep_the_last_lines(self):
        command, lines = report(200)
        self.notifier("chat", on=["failed", "success"], output=True)
        for number, fields in enumerate(({"on": ["failed"]}, {"output": False})):
            self.mailer(**fields)
            self.start(f"failing-{number}", f"{command}; exit 3")
            mail = self.mail()
            self.assertHas(f"failing-{number}", mail)
            self.assertNotIn(lines[3200:3231], mail)
        self.start("report", command)
        self.assertEqual([lines[3200:3231] in message["text"] for message in self.messages()], [False] * 3)


class OnHosts(Case):
    def setUp(self):
        super().setUp()
        self.enterContext(Fleet(self.node)).add("web-1", "web-2", "web-3")

    def test_one_host(self):
        command, lines = report(2000)
        self.start("report", command, placement={"hosts": ["web-2"]})
        self.assertHas(f"\n{lines}", self.mail())

    def test_each_output_of_all_hosts(self):
        (usual, usual_lines), (other, other_lines) = report(200), report(200, "other")
        self.start("report", f'if [ "$CHRONOS_NODE_ID" = web-3 ]; then {other}; else {usual}; fi', placement={"hosts": ["web-*"], "all": True})
        mail = self.mail()
        self.assertHas(f"On web-1 and 1 more:\n{usual_lines}", mail)
        self.assertHas(f"On web-3:\n{other_lines}", mail)

    def test_a_failure_on_one_of_them(self):
        command, lines = report(200)
        self.start("report", f'{command}; [ "$CHRONOS_NODE_ID" != web-2 ]', placement={"hosts": ["web-*"], "all": True})
        self.assertHas(f"On web-2:\n{lines}", self.mail())


if __name__ == "__main__":
    unittest.main()

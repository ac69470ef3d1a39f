"""The part of integration/storage/test_store_check.py that other tests use too."""


DIGITS = "0123456789abcdefghjkmnpqrstvwxyz"


def id_bytes(text):
    """The 16 bytes of an id: "job_" and 26 digits."""
    number = 0
    for digit in text.split("_")[1]:
        number = number * 32 + DIGITS.index(digit)
    return number.to_bytes(16, "big")

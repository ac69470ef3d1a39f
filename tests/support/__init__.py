"""The code that tests share. Each folder of tests has a link `support` to this package, so that a test runs from any directory."""

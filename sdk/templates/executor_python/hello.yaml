id: hello-python
summary: Greets somebody
program: hello.py     # relative to this file
check: --check        # the argument with which `chronosctl job check` starts the program
options:
  name: {type: string, default: world, values: text, help: Whom to greet.}
  delay: {type: duration, default: 0s, help: How long to wait after the greeting.}

id: hello-python
summary: Greets somebody
program: hello.py     # relative to this file
check: --check        # the argument with which `chronosctl job check` starts the program
error: last_line      # the last line of output says why a run has failed
local_files: false    # remove this line if the program reads or writes files of its machine
options:
  name: {type: string, default: world, values: text, help: Whom to greet.}
  delay: {type: duration, default: 0s, help: How long to wait after the greeting.}

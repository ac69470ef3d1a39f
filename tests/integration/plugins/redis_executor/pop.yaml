id: redis-pop
summary: Waits for an element of a Redis list, and removes it
program: pop.py
check: --check
options:
  list: {type: string, required: true, values: text, help: The key of the list.}
  port: {type: int, default: 6379, limits: 1..65535, help: The server's port.}
  password: {type: string, required: true, secret: true, help: The server's password.}
  host: {type: string, default: 127.0.0.1, per_job: false, help: The server's address.}

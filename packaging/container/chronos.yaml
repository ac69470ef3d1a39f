# The configuration of the image: one node. Its API is open to other machines, so it asks for tokens.
# docs/reference/configuration.md explains all keys. You can also set them in the environment: CHRONOS_LOGGING_LEVEL=debug is logging.level.

cluster:
  # A fixed name, because each new container has another host name.
  node_id: chronos-1
  data_dir: /var/lib/chronos

server:
  http:
    address: "[::]:8080"

auth:
  # A node with peers does not start without this file. packaging/container/README.md says how to make it.
  tokens_file: /etc/chronos/tokens/tokens
  # Without that file and with an empty volume, each start logs a link that signs in once.
  first_sign_in: true

security:
  strict: true

# An example: three nodes, and three hosts.
all:
  vars:
    chronos_repository: https://packages.example.org/chronos
    chronos_repository_key: /srv/chronos/chronos.gpg
chronos_nodes:
  hosts:
    chronos-1: {ansible_host: 10.0.0.1}
    chronos-2: {ansible_host: 10.0.0.2}
    chronos-3: {ansible_host: 10.0.0.3}
chronos_agents:
  hosts:
    web-[1:3]:
      chronos_agent_tags: {role: web}
      chronos_agent_users: [chronos-jobs, root]

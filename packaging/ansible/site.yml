# Installs or upgrades all machines of the inventory: `ansible-playbook -i inventory.yml site.yml`.
- name: Nodes
  hosts: chronos_nodes
  become: true
  any_errors_fatal: true # a node that does not come back must stop the restarts
  roles:
    - {role: chronos, chronos_part: node}

- name: Agents
  hosts: chronos_agents
  become: true
  serial: 100 # each new host has a token of its own until it has joined
  roles:
    - {role: chronos, chronos_part: agent}

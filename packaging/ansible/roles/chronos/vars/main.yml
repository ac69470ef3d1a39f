chronos_nodes_: "{{ groups[chronos_nodes_group] }}"
# Newer versions of Ansible evaluate delegate_to also for a task that they skip, and an inventory may have no nodes.
chronos_first_node_: "{{ (groups[chronos_nodes_group] | default([]) + [inventory_hostname])[0] }}"
chronos_address_: "{{ chronos_address | default(ansible_host) }}"
# Since ansible-core 2.19, a template is a list only if an expression gives one. Text that looks like a list stays text.
chronos_peers_: >-
  {% set peers = [] -%}
  {% for node in chronos_nodes_ -%}
  {% set _ = peers.append(hostvars[node].chronos_address | default(hostvars[node].ansible_host | default(node)) ~ ':' ~ chronos_raft_port) -%}
  {% endfor -%}
  {{ peers }}
# As `chronos-setup allow-user` lists them.
chronos_node_users_: "{{ chronos_node_users | map('string') | map('regex_replace', '^chronos-jobs$', 'chronos-jobs inherited') | list }}"

chronos_node_yaml_:
  cluster:
    node_id: "{{ chronos_name }}"
    data_dir: /var/lib/chronos
    raft:
      address: "0.0.0.0:{{ chronos_raft_port }}"
      advertise: "{{ chronos_address_ }}:{{ chronos_raft_port }}"
      peers: "{{ chronos_peers_ }}"
      bootstrap_expect: "{{ chronos_nodes_ | length }}"
      tls: {cert_file: /etc/chronos/server.crt, key_file: /etc/chronos/server.key, ca_file: /etc/chronos/ca.crt}
  agents:
    address: "0.0.0.0:{{ chronos_agents_port }}"
    public_address: ["{{ chronos_address_ }}:{{ chronos_agents_port }}"]
  auth: {tokens_file: /etc/chronos/tokens}
  secrets: {key_file: /etc/chronos/secrets.key}
  security: {strict: true}

chronos_nodes_: "{{ groups[chronos_nodes_group] }}"
chronos_address_: "{{ chronos_address | default(ansible_host) }}"
chronos_peers_: >-
  [{% for node in chronos_nodes_ %}"{{ hostvars[node].chronos_address | default(hostvars[node].ansible_host | default(node)) }}:{{ chronos_raft_port }}",{% endfor %}]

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

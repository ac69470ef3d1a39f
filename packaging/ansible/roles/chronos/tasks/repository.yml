- name: Make the folder for the key
  ansible.builtin.file: {path: /etc/apt/keyrings, state: directory, mode: "0755"}

- name: Install the key and the source
  ansible.builtin.copy:
    dest: "{{ item.dest }}"
    src: "{{ item.src | default(omit) }}"
    content: "{{ item.content | default(omit) }}"
    mode: "0644"
  loop:
    - {dest: /etc/apt/keyrings/chronos.gpg, src: "{{ chronos_repository_key }}"}
    - dest: /etc/apt/sources.list.d/chronos.sources
      content: |
        Types: deb
        URIs: {{ chronos_repository }}
        Suites: stable
        Components: main
        Signed-By: /etc/apt/keyrings/chronos.gpg
  loop_control: {label: "{{ item.dest }}"}
  register: chronos_source_

- name: Read the lists of packages
  ansible.builtin.apt: {update_cache: true}
  when: chronos_source_ is changed or chronos_state == "latest"
  changed_when: false

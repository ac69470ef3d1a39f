# tests/unit/config/test_yaml.c and tests/unit/ctl/manifest/test_yaml_to_json.c test which YAML is accepted, and the error messages.
chronos_unit_test(yaml_tree tier=main SOURCES test_tree.c USES chronos_yaml)

---
# meta/argument_specs.yml describes all variables.
quorate_packages: []
quorate_adopt: {}
quorate_spec: {}
quorate_credentials: {}
quorate_keep_kit_on_host: true

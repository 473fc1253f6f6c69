# hooks.py takes the navigation from docs/README.md.
site_name: Quorate
site_url: !ENV [SITE_URL, null]
docs_dir: ../../docs
# Plain file names work on any web server, and in a bucket.
use_directory_urls: false
hooks: [hooks.py]
extra_css: [site.css]
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn
theme:
  name: material
  # The site loads nothing from other servers.
  font: false
  features: [navigation.indexes, search.highlight]
  palette:
    - {media: "(prefers-color-scheme: light)", scheme: default}
    - {media: "(prefers-color-scheme: dark)", scheme: slate}
plugins:
  - search:
      # Operators paste error messages, so punctuation must not be part of a word.
      separator: '[\s\-,:;!=\[\]()"`/]+|\.(?!\d)'
markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - pymdownx.escapeall
  - toc:
      permalink: true
      # These anchors are the same as GitHub's.
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}

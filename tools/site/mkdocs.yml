# scripts/site.ts adds the pages, the navigation and the addresses.
site_name: Tenantry
strict: true
validation:
  omitted_files: warn
  absolute_links: warn
  unrecognized_links: warn
  anchors: warn

theme:
  name: material
  font: false
  icon:
    logo: material/layers-triple
  features:
    - content.code.copy
    - navigation.footer
    - navigation.tabs
    - search.highlight
    - toc.follow
    - toc.integrate
  palette:
    - media: '(prefers-color-scheme: light)'
      scheme: default
    - media: '(prefers-color-scheme: dark)'
      scheme: slate
extra_css: [site.css]

plugins:
  - search:
      # Each part of a field's path, a label or a flag is a word. A version number stays whole.
      separator: '[\s\-,:=\[\]()"`/]+|\.(?!\d)'

markdown_extensions:
  - toc:
      permalink: true
      toc_depth: 3
      # The anchors of GitHub, so that a link works in both places.
      slugify: !!python/object/apply:pymdownx.slugs.slugify { kwds: { case: lower } }
  - pymdownx.highlight
  - pymdownx.superfences:
      custom_fences:
        - name: mermaid
          class: mermaid
          format: !!python/name:pymdownx.superfences.fence_code_format

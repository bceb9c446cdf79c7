name: Feature request
description: Tenantry lacks something that you need.
labels: [enhancement]
body:
  - type: textarea
    id: goal
    attributes:
      label: What are you trying to do?
    validations:
      required: true
  - type: textarea
    id: workaround
    attributes:
      label: How do you do it today?
  - type: textarea
    id: proposal
    attributes:
      label: What should change?

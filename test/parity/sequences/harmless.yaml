# Explained differences in sequences, in the format of ../harmless.yaml. `kinds` names scenarios, and `case` matches
# "CHANNEL: LABEL" of a step. An entry that matches nothing fails a run of all scenarios.

- kinds: [history, crds]
  class: object
  path: metadata.continue
  real: '""'
  ours: (absent)
  reason: The last page of custom resources has an empty token upstream. Clients treat an empty and an absent token alike.

# These rules apply to every step of every plan.
version: 2
extends: built-in
deny:
  - { tool: add_servers, when: input.count > 5, because: one action may add at most five servers }
ask: # a rule without `approvers` leaves the decision to the plan's approvers
  - { tool: add_servers, because: servers cost money }
  - { tool: post_status, because: the whole company reads the status board }
tests:
  - { tool: add_servers, input: { cluster: web-4711, count: 6 }, expect: deny }

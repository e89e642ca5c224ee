# These rules apply to every read, and to every step of every plan.
version: 2
extends: built-in
deny:
  - tool: files/move_file
    when: "!input.source.contains('inbox/') || input.source.contains('..')"
    because: filed invoices stay where they are
tests:
  - { tool: files/move_file, input: { source: acme/A-1041.txt, destination: inbox/A-1041.txt }, expect: deny }

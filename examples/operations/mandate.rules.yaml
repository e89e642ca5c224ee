version: 2
extends: built-in
deny:
  - tool: run_sql
    when: input.database != 'billing'
    because: the assistant may only use the billing database
ask:
  - tool: send_email
    title: 'Email {{ input.to }}: {{ input.subject }}'
    because: customers will read this
    editable: [to, cc, subject, body]
    show:
      To: input.to
      Subject: input.subject
  - tool: update_account
    title: Update the account {{ input.account }}
    because: the sales forecast uses this record
    editable: [fields.stage, fields.seats]
    show:
      Account: input.account
      Record: { text: input.fields, was: context.account }
  - tool: run_sql
    title: Run SQL on {{ input.database }}
    because: it can change live data
    editable: [sql]
    irreversible: true
    show:
      Statement: input.sql
tests:
  - { tool: run_sql, input: { database: billing, sql: SELECT 1 }, expect: ask }
  - { tool: run_sql, input: { database: payroll, sql: SELECT 1 }, expect: deny }

name: oncall
inputs:
  alert: { type: string }
stages:
  - kind: agent
    name: respond
    agent:
      id: oncall
      workflow: oncall
      objective: 'Read the metrics, fix this alert, and post a status: {{inputs.alert}}'
    plan:
      agent: true
      approval: &approval
        approvers: [{ id: '{{run.requester}}' }] # you, for now
        rule: { requesterMayDecide: true }
        timeoutSeconds: 3600
        onTimeout: reject
    actions:
      - { kind: add_servers, approval: *approval }
      - { kind: post_status, approval: none } # only allowed if the action can be undone

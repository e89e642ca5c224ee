name: oncall
inputs:
  alert: { type: string }
stages:
  - kind: agent
    name: respond
    agent:
      id: oncall
      workflow: oncall
      objective: '{{inputs.alert}} Read the metrics, fix the problem and post a status. Call one tool at a time.'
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

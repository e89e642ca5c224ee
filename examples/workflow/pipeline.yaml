name: oncall
title: '{{inputs.alert}}'
inputs:
  alert: { type: string }
stages:
  - kind: agent
    name: respond
    agent:
      id: oncall
      workflow: oncall
      objective: '{{inputs.alert}} Read the metrics and fix the problem. Then post how soon it will recover.'
    plan:
      agent: true
      exact: true # you approve a list of actions, and Mandate runs exactly those
      replan: true # what's left after a result or a failure becomes the next list
      approval:
        approvers: [{ id: '{{run.requester}}' }] # you; on a team's server, name a colleague
        rule: { requesterMayDecide: true }
        timeoutSeconds: 3600
        onTimeout: reject
    actions:
      - { kind: add_servers, approval: rules }
      - { kind: post_status, approval: rules }

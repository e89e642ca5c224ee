name: oncall
title: '{{inputs.alert}}'
workflow: oncall
objective: '{{inputs.alert}} Read the metrics and fix the problem. Then post how soon it will recover.'
inputs:
  alert: { type: string }
actions: [add_servers, post_status]
approvers: ['{{run.requester}}'] # you; on a team's server, name a colleague
approval: { rule: { requesterMayDecide: true }, timeoutSeconds: 3600, onTimeout: reject }

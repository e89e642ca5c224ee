# An incident: a service has degraded after a release. Should the release be rolled back?
#
#   1. Three agents examine different evidence in parallel: errors, latency, and a supplier that might be to blame.
#   2. They vote. Unless two of the three are in favour, the run stops here and reports why.
#   3. One agent proposes a rollback. Whoever is on call has 15 minutes to approve it, or it's rejected.
#   4. Mandate calls the deployment service once, with a signed webhook. No other address is allowed.
#
# Try it with the sample evidence, and a deployment service that only prints what it receives:
#
#   export MANDATE_WEBHOOK_URLS=http://127.0.0.1:8099/ MANDATE_WEBHOOK_SECRET=whsec_$(openssl rand -base64 24)
#   node examples/incident/deployer.mjs &
#   mandate run examples/incident/pipeline.yaml
name: incident
description: Takes a release back when the evidence speaks against it and whoever is on call agrees.

inputs:
  service: { type: string, default: shop }
  release: { type: string, description: the one that is suspected, default: '2.8.0' }
  previous: { type: string, description: the one to go back to, default: '2.7.3' }
  releasedAt: { type: string, default: '2026-12-17T14:20:00Z' }
  evidence: { type: path, description: a folder with a file of measurements for each source, default: evidence }
  deployer: { type: string, description: the deployment service, default: 'http://127.0.0.1:8099' }
  onCall:
    { type: string, description: who decides; the default is whoever starts the run, default: '{{run.requester}}' }

stages:
  - kind: parallel
    name: investigate
    # If one agent fails, the others continue without its vote.
    mode: settleAll
    branches:
      - - kind: agent
          name: errors
          agent:
            id: errors-analyst
            adapter: command
            command: [node, investigate.mjs, errors.csv, rises]
            objective: Have errors become more since {{inputs.release}}?
            minConfidence: 0.5
            budget: &ask-on-call
              overseer: { approvers: [{ id: '{{inputs.onCall}}' }], rule: { requesterMayDecide: true } }
          artifacts: [vote]
      - - kind: agent
          name: latency
          agent:
            id: latency-analyst
            adapter: command
            command: [node, investigate.mjs, latency.csv, rises]
            objective: Have answers become slower since {{inputs.release}}?
            minConfidence: 0.5
            budget: *ask-on-call
          artifacts: [vote]
      - - kind: agent
          name: supplier
          agent:
            id: supplier-analyst
            adapter: command
            command: [node, investigate.mjs, supplier.csv, holds]
            objective: Has the payment service been as ever, so that it is not to blame?
            minConfidence: 0.5
            budget: *ask-on-call
          artifacts: [vote]

  - kind: gate
    name: agreed
    votes: { of: [errors, latency, supplier], quorum: 2 }

  - kind: agent
    name: remedy
    agent:
      id: operator
      adapter: command
      # The evidence that the approver sees.
      command:
        - node
        - roll-back.mjs
        - '{{stages.errors.outputs.vote.reason}}'
        - '{{stages.latency.outputs.vote.reason}}'
        - '{{stages.supplier.outputs.vote.reason}}'
      objective: Take {{inputs.service}} back from {{inputs.release}} to {{inputs.previous}}.
      # Safe to restart while it waits for approval, because proposals are deduplicated by ID.
      repeatable: true
    # Only one run at a time can change this service.
    task: deployment of {{inputs.service}}
    scope: [{ url: '{{inputs.deployer}}/**' }]
    actions:
      - kind: webhook
        approval:
          approvers: [{ id: '{{inputs.onCall}}' }]
          rule: { requesterMayDecide: true }
          timeoutSeconds: 900
          onTimeout: reject
          priority: P0
          risk: customers see the older release, {{inputs.previous}}

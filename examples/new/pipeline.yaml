# One agent writes a greeting. Another proposes to publish it, and waits for your decision.
#
#   mandate check pipeline.yaml     validates this file
#   mandate run pipeline.yaml --input who=Ada
name: new
description: Publishes a greeting once it is approved.

inputs:
  who: { type: string, default: world }

stages:
  - kind: agent
    name: write
    agent:
      id: writer
      command: [node, write.mjs]
      objective: "Hello, {{inputs.who}}!"
      repeatable: true
    artifacts: [greeting.md]
    # Only files that have passed a check can be published.
    verify:
      - name: greets
        command: [node, check.mjs, "{{artifacts.greeting.md}}"]

  - kind: agent
    name: publish
    agent:
      id: publisher
      command: [node, publish.mjs]
      objective: Publish the greeting.
      repeatable: true
    actions:
      - kind: deploy_publish_prevalidated_artifact
        approval:
          # Only you, for now. To require two others: [{ id: ana }, { id: ben }], and rule: { quorum: 2 }.
          # Locally, you can decide as either of them: mandate approve REQUEST --as ana
          approvers: [{ id: "{{run.requester}}" }]
          rule: { requesterMayDecide: true }

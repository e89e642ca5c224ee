# Reviews a pull request, then requests approval. The run is a commit status that can block the merge: see docs/guides/github.md.
#
#   1. The reviewer fetches the pull request into a local clone, reads its diff, and reports what it found.
#   2. An approver reads the report and decides, on a phone, in Slack or in the web UI.
#
# Try it without GitHub, on a clone of a repository that has the pull request:
#
#   mandate run examples/pull-request/pipeline.yaml -i clone=/srv/shop -i number=7 -i base=main \
#     -i sha=COMMIT -i owner=ana
#
# Replace review.mjs with your own reviewer: any program that speaks the agent protocol (docs/reference/agent-protocol.md).
name: pull-request
description: Reviews a pull request and requests approval to merge it.

inputs:
  clone: { type: path, description: a clone of the repository on the machine of the agents }
  number: { type: string, description: number of the pull request }
  base: { type: string, description: the commit or branch that it changes }
  sha: { type: string, description: the commit to review }
  owner: { type: string, description: who decides; authors cannot approve their own pull requests }

stages:
  - kind: agent
    name: review
    agent: { id: reviewer, adapter: command, command: [node, review.mjs], objective: Review the pull request. }
    artifacts: [vote]

  - kind: gate
    name: accept
    # To reject a pull request without asking if the reviewer objects, add: votes: { of: [review] }
    approval:
      title: 'Merge pull request {{inputs.number}}?'
      risk: 'The reviewer votes to {{stages.review.outputs.vote.verdict}}: {{stages.review.outputs.vote.reason}}'
      # Pull requests often wait for days. Without this, the status would turn red after 24 hours.
      onTimeout: suspend
      # Add others, such as { group: reviewers }, to approve the owner's own pull requests.
      approvers: [{ id: '{{inputs.owner}}' }]

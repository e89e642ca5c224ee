# A change to a repository: one agent makes it, another reviews it, and an approver decides whether to merge it.
#
#   1. The writer plans which files it will change. An approver accepts the plan.
#   2. It makes the change in a clone of its own, and leaves it as a patch. It cannot touch the branch itself.
#   3. The reviewer looks at the patch in a clone of its own, and votes.
#   4. An approver sees the vote and the patch, and approves or rejects the merge.
#
# Try it on a copy of a repository, with the branch that is checked out there:
#
#   git clone . /tmp/site
#   mandate run examples/repository-change/pipeline.yaml -i repository=/tmp/site -i branch=main -i old=colour -i new=color
#
# This writer only replaces a word. You can use any program that speaks the agent protocol (docs/reference/agent-protocol.md).
name: repository-change
description: Changes a repository after a plan, a review and an approval.

inputs:
  repository: { type: path, description: a local git repository }
  branch: { type: string, description: the branch to change, default: main }
  old: { type: string, description: the word that is there now }
  new: { type: string, description: the word that takes its place }
  owner: { type: string, description: who decides; the default is whoever starts the run, default: '{{run.requester}}' }

variables:
  change: Replace "{{inputs.old}}" by "{{inputs.new}}"
  tip: '{{inputs.repository}}/.git/refs/heads/{{inputs.branch}}'

stages:
  - kind: agent
    name: write
    agent: { id: writer, adapter: command, command: [node, write.mjs], objective: '{{variables.change}}' }
    plan:
      agent: true
      approval:
        title: '{{variables.change}} in these files?'
        approvers: [{ id: '{{inputs.owner}}' }]
        rule: { requesterMayDecide: true }
    baseline: ['{{variables.tip}}']
    artifacts: [change.patch]
    verify:
      - { name: applies, command: [git, -C, '{{inputs.repository}}', apply, --check, '{{artifacts.change.patch}}'] }

  - kind: agent
    name: review
    agent:
      { id: reviewer, adapter: command, command: [node, review.mjs], objective: Find out what else the patch does. }
    baseline: ['{{variables.tip}}']
    artifacts: [vote]

  - kind: gate
    name: accept
    votes: { of: [review] }
    approval:
      title: '{{variables.change}} on {{inputs.branch}}?'
      approvers: [{ id: '{{inputs.owner}}' }]
      # Remove this to stop users from approving their own runs.
      rule: { requesterMayDecide: true }

  - kind: agent
    name: merge
    agent: { id: merger, adapter: command, command: [node, merge.mjs], objective: Merge the patch that was accepted. }
    # Only one run at a time can merge.
    task: merging into {{inputs.repository}}

# A documentation release: one agent packs it, and it's checked and published once exactly these bytes are approved.
#
#   mandate run examples/publish/pipeline.yaml
#
# This publishes the docs folder to another folder. Use `mandate artifact` to inspect the archive before you approve it.
name: publish
description: Publishes a folder of documents to a registry once it is approved.

inputs:
  source:
    type: path
    description: the folder to publish
    default: ../../docs
  name:
    type: string
    description: the name it is published under
    default: docs
  version:
    type: string
    description: the version, which can never be published again; the default is the run's own id
    default: '{{run.id}}'
  approver:
    type: string
    description: who is asked; the default is whoever starts the run
    default: '{{run.requester}}'

stages:
  - kind: agent
    name: pack
    agent:
      id: packer
      adapter: command
      command: [node, pack.mjs, '{{inputs.source}}']
      objective: Pack the files of {{inputs.source}} into one archive and write release notes from what is in them.
      # The same files always produce the same bytes.
      repeatable: true
    artifacts: [archive.tgz, notes.md]
    verify:
      - name: archive-opens
        command: [tar, -tzf, '{{artifacts.archive.tgz}}']
      - name: archive-matches
        command: [node, check.mjs, '{{artifacts.archive.tgz}}', '{{inputs.source}}']

  - kind: agent
    name: publish
    agent:
      id: publisher
      adapter: command
      command: [node, publish.mjs, 'directory:releases', '{{inputs.name}}', '{{inputs.version}}']
      objective: Propose to publish the archive as {{inputs.name}}.
      # Proposals are deduplicated by ID, so an interrupted turn is safe to retry.
      repeatable: true
    actions:
      - kind: deploy_publish_prevalidated_artifact
        approval:
          approvers:
            - id: '{{inputs.approver}}'
          rule:
            # Lets you approve your own run locally. Remove this line if someone else must approve it.
            requesterMayDecide: true
          timeoutSeconds: 86400
          onTimeout: reject

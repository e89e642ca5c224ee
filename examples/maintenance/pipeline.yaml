# Weekly maintenance: backs up each folder, checks the backup and stores it, without needing approval every week.
#
# A standing approval covers up to 200 backups by this agent to this registry, for a year. Anything else still needs
# approval, and so do the backups once the standing approval is used up, expires or is withdrawn.
#
#   mandate dev --detach
#   mandate standing grant --kind deploy_publish_prevalidated_artifact --target registry=directory:backups \
#     --agent keeper --max-uses 200 --expires 365d --reason "weekly backups" --approver ben
#   mandate approve ID --as ben
#   mandate schedule examples/maintenance/pipeline.yaml --cron "0 3 * * SUN"
#
# To run it now: mandate run examples/maintenance/pipeline.yaml
name: maintenance
description: Backs up folders every week, under a mandate.

inputs:
  folders:
    type: list
    description: what is backed up, each under a name of its own
    entries: { type: object, fields: { name: { type: string }, path: { type: path } } }
    default: [{ name: docs, path: ../../docs }, { name: examples, path: .. }]
  owner: { type: string, description: who is asked without a mandate, default: '{{run.requester}}' }

stages:
  - kind: forEach
    name: backups
    in: inputs.folders
    as: folder
    concurrency: 2
    # If one backup fails, the others continue.
    mode: settleAll
    stages:
      - kind: agent
        name: pack
        agent:
          id: packer
          adapter: command
          command: [node, ../publish/pack.mjs, '{{folder.path}}']
          objective: Pack the files of {{folder.path}} into one archive.
          repeatable: true
        artifacts: [archive.tgz]
        verify:
          - { name: complete, command: [node, ../publish/check.mjs, '{{artifacts.archive.tgz}}', '{{folder.path}}'] }

      - kind: agent
        name: keep
        agent:
          id: keeper
          adapter: command
          command: [node, ../publish/publish.mjs, 'directory:backups', '{{folder.name}}', '{{run.id}}']
          objective: Keep the archive as {{folder.name}} {{run.id}}.
          repeatable: true
        scope: [{ registry: 'directory:backups' }]
        actions:
          - kind: deploy_publish_prevalidated_artifact
            approval:
              approvers: [{ id: '{{inputs.owner}}' }]
              rule: { requesterMayDecide: true }

  # If a backup is missing, the run fails and operators are notified.
  - kind: gate
    name: all-kept
    condition: stages.keep.all(backup, backup.status == "completed")

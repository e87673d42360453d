# The fidelity ledger: one entry for each behavior that failsim implements (sim/failsim/report/fidelity.py).
# Checked by tests/quality/test_fidelity.py; `python sim/docs/generated.py` writes its page.

chapters:
  - title: The checkpoint engine
    clauses:
      - id: key-specified-is-saved
        statement: 'A key is saved as soon as it is added to a resource as a checkpoint.'
        source: ['fact 1', 'KB 174070']
        strength: documented
        code: [failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/checkpoint/test_engine.py::test_a_key_is_watched_then_saved_and_listed_only_when_durable
          - scenarios/checkpoint-added.yaml
      - id: listed-when-durable
        statement: 'A checkpoint appears in the resource''s list only after its first save is safely on disk.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/checkpoint/test_engine.py::test_a_key_is_watched_then_saved_and_listed_only_when_durable
          - tests/checkpoint/test_engine.py::test_a_first_save_that_fails_leaves_nothing_behind
        fixed: 'otherwise a crash could leave a listed key with no checkpoint file, which no documentation describes'
      - id: restore-before-online
        statement: 'All of a resource''s checkpoints are restored on the owner node before the resource starts.'
        source: ['fact 5', 'MS-CMRP 3.1.4.3.1.21', 'MS-CMRP 3.1.4.3.1.28', 'MS-CMRP 3.1.4.3.1.29']
        strength: MUST
        code: [failsim.checkpoint.engine.before_online, failsim.cluster.resource.BringOnline]
        pins:
          - tests/checkpoint/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
          - scenarios/restore-at-online.yaml
          - scenarios/merely-conforming.yaml
      - id: restore-whatever-obligations
        statement: 'Even a checkpoint engine that meets only the protocol''s minimum restores checkpoints before a resource comes online.'
        source: ['MS-CMRP 3.1.4.3.1.21']
        strength: MUST
        code: [failsim.checkpoint.engine.before_online, failsim.checkpoint.obligations.CONFORMING]
        pins:
          - tests/checkpoint/test_engine.py::test_minimal_engine_only_restores
      - id: watch-while-online
        statement: 'A checkpointed key is monitored while its resource is online.'
        source: ['MS-CMRP 3.1.4.3.1.21', 'fact 5']
        strength: SHOULD
        code: [failsim.checkpoint.engine.before_online, failsim.checkpoint.obligations.Obligations]
        pins:
          - tests/checkpoint/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
          - scenarios/merely-conforming.yaml
      - id: save-on-change
        statement: 'A change under a checkpointed key is saved to the quorum disk if the resource is online.'
        source: ['fact 1', 'KB 174070', 'MS-CMRP 3.1.4.3.1.21']
        strength: SHOULD
        code: [failsim.checkpoint.engine.save_on_change, failsim.driver.handlers.images.SaveOnChange]
        pins:
          - tests/checkpoint/test_engine.py::test_the_watch_is_rearmed_before_the_key_is_read
          - scenarios/change-while-online.yaml
          - scenarios/saves-on-change.yaml
          - scenarios/saves-only-at-offline.yaml
      - id: save-at-offline
        statement: 'Before Windows Server 2008, all of a resource''s checkpoints are saved when it is taken offline.'
        source: ['fact 1', 'KB 174070', 'KB 199756']
        strength: documented
        code: [failsim.checkpoint.engine.after_offline]
        pins:
          - tests/checkpoint/test_engine.py::test_offline_stops_watching_waits_for_saves_in_flight_then_saves_all
          - scenarios/saved-at-offline.yaml
          - scenarios/saves-on-change.yaml
      - id: no-save-at-offline
        statement: 'In Windows Server 2008 and later, taking a resource offline saves nothing. A change that the cluster did not detect is not saved.'
        source: ['fact 178', 'fact 176', 'fact 150']
        strength: assumed
        code: [failsim.checkpoint.obligations.MONITORING]
        pins:
          - tests/driver/test_measured.py::test_wsfc_does_not_save_at_offline
        set: 'engine: saves_on_offline'
      - id: watch-ends-with-its-key
        statement: 'If a monitored key is deleted and recreated, the cluster silently stops saving changes to it.'
        source: ['fact 150']
        strength: observed
        code: [failsim.driver.handlers.node_registries.end_watches]
        pins:
          - tests/driver/test_measured.py::test_recreated_key_is_not_saved_and_next_node_gets_the_old_value
          - tests/driver/test_measured.py::test_key_recreated_by_import_is_not_saved
      - id: watch-begins-anew
        statement: 'Monitoring of a recreated key resumes when the resource next comes online on that node, or when the checkpoint is added again.'
        source: ['fact 150']
        strength: assumed
        code: [failsim.checkpoint.engine.before_online, failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/driver/test_measured.py::test_recreated_key_is_saved_again_after_next_online
          - tests/driver/test_measured.py::test_readded_checkpoint_saves_current_values
          - tests/driver/test_engine_settings.py::test_monitoring_does_not_resume
        set: 'engine: resumes_monitoring'
      - id: watch-ends-before-2008
        statement: 'Before Windows Server 2008, deleting a key also ends its monitoring, but its contents are still saved when the resource goes offline.'
        source: ['fact 150', 'fact 1']
        strength: assumed
        code: [failsim.driver.handlers.node_registries.end_watches]
        pins:
          - tests/driver/test_measured.py::test_before_2008_recreated_key_is_saved_at_offline_but_not_on_crash
        set: 'engine: saves_on_offline'
      - id: whole-tree-is-saved
        statement: 'A save stores the whole key and its subkeys, not only the change.'
        source: ['fact 3', 'MSDN checkpointing']
        strength: documented
        code: [failsim.checkpoint.engine.save]
        pins:
          - tests/laws/test_saves.py::test_image_holds_the_key_as_of_save_start
          - scenarios/torn-transaction.yaml
      - id: tree-is-recursive
        statement: 'A checkpoint contains all values and subkeys under its key, recursively.'
        source: ['fact 6', 'MS-CMRP 3.1.1.1.1.1']
        strength: MUST
        code: [failsim.checkpoint.engine.save, failsim.registry.registry.Registry.save_key]
        pins:
          - tests/registry/test_registry.py::test_a_restore_of_what_was_just_saved_is_identity
          - scenarios/vanished-subkey.yaml
      - id: offline-edit-overwritten
        statement: 'A change made while the resource is offline is overwritten when it comes online.'
        source: ['fact 4', 'MSDN checkpointing']
        strength: documented
        code: [failsim.checkpoint.engine.restore]
        pins:
          - scenarios/offline-edit.yaml
          - scenarios/helpful-tool.yaml
          - scenarios/maintenance-window.yaml
      - id: image-at-start
        statement: 'A restore can also overwrite an offline edit that sets a value to its current data. If the checkpoint''s contents are unknown, the edit''s fate is unknown.'
        source: ['fact 4', 'MSDN checkpointing']
        strength: documented
        code: [failsim.judge.fates.fate.judge]
        pins:
          - tests/driver/test_offline_at_start.py::test_edit_equal_to_an_unread_image_has_unknown_fate
          - scenarios/unread-checkpoint.yaml
      - id: restore-replaces
        statement: 'A restore replaces the whole subtree and deletes anything that was added locally.'
        source: ['fact 7', 'KB 188674', 'winreg RegRestoreKey']
        strength: observed
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_registry.py::test_a_restore_replaces_the_whole_subtree
          - scenarios/vanished-subkey.yaml
          - scenarios/resurrected-value.yaml
      - id: restore-on-the-new-node
        statement: 'When a group moves, checkpoints are restored on the new owner node before the resource comes online there.'
        source: ['fact 5', 'MSDN checkpointing']
        strength: documented
        code: [failsim.cluster.group.MoveGroup, failsim.checkpoint.engine.before_online]
        pins:
          - scenarios/restore-at-online.yaml
          - scenarios/application-updates-itself.yaml
      - id: restore-at-restart
        statement: 'Checkpoints are also restored before a failed resource is restarted.'
        source: ['fact 5', 'MS-CMRP 3.1.4.3.1.21']
        strength: MUST
        code: [failsim.cluster.resource.Recover.restart, failsim.cluster.resource.BringOnline]
        pins:
          - scenarios/restart-after-failure.yaml
      - id: watch-after-restore
        statement: 'Monitoring starts after the restore, because an open handle could make the restore fail.'
        source: ['fact 104', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.before_online]
        pins:
          - tests/checkpoint/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
          - scenarios/edit-while-coming-online.yaml
        fixed: 'in the opposite order, the open handle would make every restore fail'
      - id: rearm-then-read
        statement: 'The checkpoint engine requests the next change notification before it reads the key, so it misses no change.'
        source: ['fact 100', 'fact 101']
        strength: documented
        code: [failsim.checkpoint.engine.save_on_change]
        pins:
          - tests/checkpoint/test_engine.py::test_the_watch_is_rearmed_before_the_key_is_read
          - tests/registry/test_watches.py::test_no_change_escapes_an_engine_that_rearms_before_it_reads
          - scenarios/changes-come-twice.yaml
      - id: save-latency
        statement: 'A save starts immediately after a change. Its duration is not documented.'
        source: ['fact 13', 'fact 142']
        strength: assumed
        code: [failsim.driver.core.world.World, failsim.cluster.profile.TIMERS]
        pins:
          - scenarios/fast-crash.yaml
          - scenarios/not-yet-saved.yaml
        set: 'timing: checkpoint_save'
      - id: restore-latency
        statement: 'A restore takes time. Its duration is not documented.'
        source: ['fact 13']
        strength: assumed
        code: [failsim.driver.core.world.World, failsim.cluster.profile.TIMERS]
        pins:
          - scenarios/restart-after-failure.yaml
        set: 'timing: checkpoint_restore'
      - id: changes-coalesce
        statement: 'Changes made during a save trigger one more save after it finishes.'
        source: ['fact 142', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save_on_change]
        pins:
          - tests/checkpoint/test_engine.py::test_change_during_a_save_triggers_another_save
          - scenarios/changes-come-twice.yaml
        set: 'timing: checkpoint_save'
      - id: image-is-of-the-start
        statement: 'A checkpoint contains the key as it was when the save started.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save]
        pins:
          - tests/laws/test_saves.py::test_image_holds_the_key_as_of_save_start
        set: 'timing: checkpoint_save'
      - id: failed-save-is-retried
        statement: 'A failed save is retried after a delay or at the next change, for as long as the key is monitored.'
        source: ['fact 41', 'fact 142']
        strength: assumed
        code: [failsim.checkpoint.engine.save_on_change]
        pins:
          - tests/checkpoint/test_engine.py::test_failing_save_is_reported_once_and_retried_until_watch_closes
          - scenarios/quorum-disk-recovers.yaml
        set: 'timing: checkpoint_retry'
      - id: failed-save-event
        statement: 'A failed save is logged as event 1080, the closest documented event.'
        source: ['fact 41', 'KB 251284']
        strength: assumed
        code: [failsim.checkpoint.engine.log_save_failed]
        pins:
          - tests/checkpoint/test_engine.py::test_failed_save_at_offline_is_reported_and_next_key_is_saved
          - scenarios/full-quorum-disk.yaml
        fixed: 'an event needs an ID, and none is documented for this case'
      - id: failed-save-stops-nothing
        statement: 'A failed save never stops the resource.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save_on_change, failsim.checkpoint.engine.after_offline]
        pins:
          - scenarios/full-quorum-disk.yaml
          - tests/checkpoint/test_engine.py::test_failed_save_at_offline_is_reported_and_next_key_is_saved
        fixed: 'no resource failure is documented, and stopping the service would introduce a new fault'
      - id: offline-waits-for-saves
        statement: 'When a resource goes offline, monitoring stops and any save in progress finishes before the final save starts.'
        source: ['fact 144', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.after_offline]
        pins:
          - tests/checkpoint/test_engine.py::test_offline_stops_watching_waits_for_saves_in_flight_then_saves_all
          - tests/driver/test_engine_settings.py::test_offline_abandons_a_save
        set: 'engine: offline_waits_for_saves'
      - id: save-after-process-stopped
        statement: 'The final save happens after the process stops and before the resource''s state becomes Offline.'
        source: ['fact 144', 'KB 174070']
        strength: assumed
        code: [failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/saved-at-offline.yaml
          - scenarios/dependent-service.yaml
        fixed: 'a running process could change the key after it was saved'
      - id: no-save-on-failure
        statement: 'When a resource fails, its checkpoints are not saved.'
        source: ['fact 73', 'fact 143']
        strength: assumed
        code: [failsim.checkpoint.engine.after_failure]
        pins:
          - tests/checkpoint/test_engine.py::test_a_failure_saves_nothing
          - tests/checkpoint/test_engine.py::test_engine_saves_on_failure_when_configured
          - scenarios/saves-on-failure.yaml
        set: 'engine: saves_on_failure'
      - id: no-save-on-kill
        statement: 'No checkpoints are saved when the Cluster service is killed or the node crashes.'
        source: ['fact 81', 'fact 143']
        strength: assumed
        code: [failsim.driver.handlers.nodes.stop_service]
        pins:
          - scenarios/killed-service.yaml
          - scenarios/fast-crash.yaml
        fixed: 'no process remains that could save them'
      - id: first-image-from-owner
        statement: 'An offline resource''s first checkpoint is taken from the owner node, whether it is added during the simulation or exists at the start.'
        source: ['fact 148', 'fact 31']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands.ChangeList, failsim.driver.run._form]
        pins:
          - tests/checkpoint/test_engine.py::test_a_key_of_an_offline_resource_is_not_watched
          - tests/driver/test_offline_at_start.py::test_an_edit_is_undone_by_the_next_online
          - scenarios/laggard.yaml
          - tests/driver/test_engine_settings.py::test_first_checkpoint_comes_from_the_commands_node
        set: 'engine: first_checkpoint_from_owner'
      - id: add-twice
        statement: 'Adding a key that is already checkpointed fails with ERROR_ALREADY_EXISTS.'
        source: ['fact 16', 'MSDN clusctl-resource-add-registry-checkpoint']
        strength: documented
        code: [failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/checkpoint/test_engine.py::test_duplicate_or_missing_key_returns_documented_error
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: add-absent-key
        statement: 'Adding a checkpoint for a key that is known to be absent fails with ERROR_FILE_NOT_FOUND.'
        source: ['fact 20', 'fact 146']
        strength: assumed
        code: [failsim.checkpoint.engine.add_checkpoint, failsim.driver.execution.unlisted_entries.check_checkpoint_key]
        pins:
          - tests/runbook/test_unlisted_checkpoint_keys.py::test_an_absent_key_is_rejected_and_named
          - tests/checkpoint/test_engine.py::test_duplicate_or_missing_key_returns_documented_error
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
        fixed: 'opening the key returns this error'
      - id: add-leading-backslash
        statement: 'Adding a checkpoint fails if the key has a leading backslash.'
        source: ['fact 15', 'MSDN clusctl-resource-add-registry-checkpoint']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._list, failsim.scenario.loader.load]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/scenario/test_malformed.py::test_malformed_scenario_error_has_a_location
      - id: add-leading-backslash-number
        statement: 'The error for a leading backslash is ERROR_INVALID_PARAMETER.'
        source: ['fact 15', 'fact 146']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._list]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
        fixed: 'the documentation gives no error code, so failsim chooses one'
      - id: add-accepted-when-writable
        statement: 'Checkpoints can be added and removed while the group''s owner node is an active cluster member.'
        source: ['fact 19', 'MS-CMRP 3.1.4.3.1.21', 'MS-CMRP 3.1.4.3.1.22']
        strength: MUST
        code: [failsim.driver.execution.cluster_commands._list]
        pins:
          - tests/driver/test_clauses.py::test_checkpoint_commands_need_the_node_that_owns_the_group
          - scenarios/checkpoint-added.yaml
      - id: add-refused-without-owner
        statement: 'If the owner node is unreachable, adding or removing a checkpoint fails with ERROR_HOST_NODE_NOT_AVAILABLE.'
        source: ['fact 125']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._list]
        pins:
          - tests/driver/test_clauses.py::test_checkpoint_commands_need_the_node_that_owns_the_group
        fixed: 'the registry to save is unreachable, and no error code is documented'
      - id: not-the-database
        statement: 'A key in the cluster database cannot be checkpointed.'
        source: ['fact 23', 'KB 174070']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._list, failsim.scenario.loader.load]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/scenario/test_malformed.py::test_malformed_scenario_error_has_a_location
        fixed: 'every active node already has the database; the error code is the one in fact 15'
      - id: remove-unlisted
        statement: 'Removing a key that is not checkpointed fails with ERROR_FILE_NOT_FOUND.'
        source: ['fact 17', 'MS-CMRP 3.1.4.3.1.22']
        strength: documented
        code: [failsim.checkpoint.engine.remove_checkpoint]
        pins:
          - tests/checkpoint/test_engine.py::test_a_removed_checkpoint_is_no_longer_watched
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: remove-takes-image
        statement: 'Removing a checkpoint stops monitoring the key and deletes the list entry and the checkpoint file.'
        source: ['fact 8', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.remove_checkpoint]
        pins:
          - tests/checkpoint/test_engine.py::test_a_removed_checkpoint_is_no_longer_watched
          - tests/crashes/test_store.py::test_an_absent_and_a_removed_checkpoint_are_not_found
          - scenarios/remove-edit-add.yaml
        fixed: 'this is documented for deleting a resource, and an unlisted file could never be used'
      - id: removed-meanwhile
        statement: 'A checkpoint that is removed while others are being restored is not restored or monitored.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.still_listed]
        pins:
          - tests/checkpoint/test_engine.py::test_a_checkpoint_removed_meanwhile_is_neither_restored_nor_watched
          - tests/checkpoint/test_engine.py::test_an_image_that_is_removed_while_it_is_read_is_not_restored
        fixed: 'an unlisted checkpoint file belongs to no resource'
      - id: list-checkpoints
        statement: 'A resource''s checkpoints can be listed.'
        source: ['fact 18', 'MS-CMRP 3.1.4.3.1.23']
        strength: MUST
        code: [failsim.driver.execution.listings.describe_resource]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: nested-keys
        statement: 'Nested keys can be checkpointed. Each has a separate file, and the files are restored in numerical order.'
        source: ['fact 21', 'fact 145']
        strength: assumed
        code: [failsim.checkpoint.engine.add_checkpoint, failsim.cluster.database.listed_checkpoints]
        pins:
          - tests/driver/test_clauses.py::test_nested_keys_have_an_image_each_restored_in_the_order_of_their_numbers
        fixed: 'the order matters only where keys overlap, and the file numbers are the only stored order'
      - id: shared-keys
        statement: 'Two resources that checkpoint the same key revert each other''s changes.'
        source: ['fact 10', 'fact 136', 'MSDN checkpointing']
        strength: documented
        code: [failsim.checkpoint.engine.before_online]
        pins:
          - scenarios/shared-key.yaml
      - id: disk-has-no-checkpoints
        statement: 'A Physical Disk resource cannot have registry checkpoints. A scenario cannot declare one, and adding one fails with error 5068.'
        source: ['fact 2', 'fact 22']
        strength: assumed
        code: [failsim.scenario.loader.load, failsim.driver.execution.cluster_commands.run_cluster_command]
        pins:
          - tests/scenario/test_malformed.py::test_malformed_scenario_error_has_a_location
          - tests/driver/test_clauses.py::test_disk_resource_rejects_checkpoints
        fixed: 'the quorum resource must not depend on files that it stores itself; no rule is documented'
      - id: delete-deletes-checkpoints
        statement: 'Deleting a resource deletes its checkpoints and their files.'
        source: ['fact 8', 'MSDN checkpointing']
        strength: documented
        code: [failsim.driver.handlers.cluster_changes.apply_change]
        pins:
          - tests/driver/test_setup.py::test_deleting_a_resource_deletes_its_checkpoints_and_their_files
      - id: any-type
        statement: 'Both Generic Service and Generic Application resources can have checkpoints.'
        source: ['fact 2', 'KB 174070']
        strength: documented
        code: [failsim.cluster.plan.ResourceType]
        pins:
          - tests/laws/test_saves.py::test_the_engine_never_loses_an_acknowledged_save
          - scenarios/online-edit.yaml
      - id: restore-failed-event
        statement: 'A failed restore logs event 1024, with the same text as in Windows Server.'
        source: ['fact 37', 'KB 316772']
        strength: documented
        code: [failsim.checkpoint.engine.log_restore_failed]
        pins:
          - tests/checkpoint/test_engine.py::test_a_key_held_open_is_event_1024
          - scenarios/open-regedit.yaml
      - id: restore-failed-goes-on
        statement: 'After event 1024, the resource still comes online and uses the node''s local values.'
        source: ['fact 38', 'KB 188674']
        strength: observed
        code: [failsim.checkpoint.engine.restore]
        pins:
          - tests/checkpoint/test_engine.py::test_missing_image_logs_1024_and_resource_continues
          - scenarios/open-regedit.yaml
      - id: image-missing
        statement: 'A missing or unreadable checkpoint file logs event 1024, and the local key is not changed.'
        source: ['fact 147', 'KB 316772']
        strength: assumed
        code: [failsim.checkpoint.engine.restore]
        pins:
          - tests/checkpoint/test_engine.py::test_missing_image_logs_1024_and_resource_continues
          - tests/crashes/test_store.py::test_an_absent_and_a_removed_checkpoint_are_not_found
        fixed: 'there is nothing to restore'
      - id: image-damaged
        statement: 'A damaged checkpoint file logs event 1024, and the last good checkpoint is restored.'
        source: ['our default', 'fact 147']
        strength: assumed
        code: [failsim.checkpoint.engine.restore, failsim.checkpoint.store.load]
        pins:
          - tests/checkpoint/test_engine.py::test_damaged_image_is_reported_and_last_good_image_restored
          - scenarios/damaged-checkpoint.yaml
        fixed: 'failsim keeps the previous checkpoint for this purpose; Windows Server might not'
      - id: held-open
        statement: 'A restore fails if another process has the key open.'
        source: ['fact 39', 'KB 316772', 'winreg RegRestoreKey']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key, failsim.checkpoint.engine.restore]
        pins:
          - tests/registry/test_registry.py::test_a_restore_fails_while_the_key_or_one_below_is_held_open
          - scenarios/open-regedit.yaml
      - id: stale-values-win
        statement: 'After a failed restore, the next save overwrites the good checkpoint with the outdated local values.'
        source: ['fact 131']
        strength: assumed
        code: [failsim.checkpoint.engine.after_offline, failsim.checkpoint.engine.save_on_change]
        pins:
          - scenarios/open-regedit.yaml
        set: 'engine: saves_on_offline'
      - id: key-gone-at-save
        statement: 'A checkpointed key that has been deleted cannot be saved, and its existing checkpoint is kept.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save]
        pins:
          - tests/checkpoint/test_engine.py::test_a_checkpointed_key_that_is_gone_cannot_be_saved
        fixed: 'an empty checkpoint would delete the key on every node'
      - id: saves-nothing-unregistered
        statement: 'Values outside checkpointed keys are not copied to the new owner node in a failover.'
        source: ['fact 134', 'KB 245211']
        strength: observed
        code: [failsim.judge.fates.fate.judge]
        pins:
          - scenarios/key-next-door.yaml
          - scenarios/too-much-registered.yaml
      - id: same-on-every-node
        statement: 'A value outside checkpointed keys survives a failover if it is the same on every possible owner node.'
        source: ['fact 49', 'KB 290651', 'KB 237541']
        strength: documented
        code: [failsim.judge.fates.uniform_values.is_on_all_owners]
        pins:
          - tests/judge/test_everywhere.py::test_value_equal_on_all_possible_owners_is_kept
      - id: restore-raises-no-save
        statement: 'A checkpoint restore does not trigger a save, and the cluster does not detect changes made by reg restore.'
        source: ['fact 103', 'fact 132', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_watches.py::test_restore_does_not_signal
          - scenarios/reg-restore-online.yaml
          - scenarios/saved-at-offline.yaml
      - id: policy-overwrite
        statement: 'By default, a restore overwrites local changes without warning.'
        source: ['fact 4', 'MSDN checkpointing']
        strength: documented
        code: [failsim.checkpoint.policy.Policy, failsim.checkpoint.engine.restore]
        pins:
          - tests/laws/test_policies.py::test_default_policy_matches_the_product
          - scenarios/offline-edit.yaml
      - id: policy-quarantine
        statement: 'The quarantine policy, which exists only in failsim, saves reverted changes to an undo file.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.policy.reconcile, failsim.checkpoint.engine.back_up_changes]
        pins:
          - tests/laws/test_policies.py::test_an_undo_file_brings_back_exactly_the_lost_edits
          - scenarios/quarantined-edit.yaml
        set: 'policy: quarantine'
      - id: policy-merge
        statement: 'The merge policy, which exists only in failsim, merges local changes into the checkpoint before the restore.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.policy.reconcile, failsim.checkpoint.engine.save_merged]
        pins:
          - tests/laws/test_policies.py::test_every_local_change_is_merged_or_listed_as_lost
          - scenarios/merged-edit.yaml
          - scenarios/merge-conflict.yaml
        set: 'policy: merge'
      - id: policy-base
        statement: 'For these policies, each node keeps the data that it last restored or saved in a separate hive directly under HKLM. That hive is flushed with the rest of the registry.'
        source: ['fact 96', 'our default']
        strength: assumed
        code: [failsim.checkpoint.policy.base_key, failsim.checkpoint.engine.save_keeping_base]
        pins:
          - tests/laws/test_policies.py::test_library_scenarios_report_every_lost_write
        set: 'policy: merge'
  - title: Checkpoint storage on the quorum disk
    clauses:
      - id: folder-per-resource
        statement: 'Checkpoint files are stored under MSCS, in a folder named after the resource''s GUID.'
        source: ['fact 26', 'TechNet cc736599']
        strength: documented
        code: [failsim.checkpoint.store.Slot, failsim.driver.core.quorum_disk.QuorumStore]
        pins:
          - tests/cli/test_command_line.py::test_images_are_written_to_an_empty_folder
          - tests/crashes/test_store.py::test_image_is_a_standard_hive
      - id: file-numbers
        statement: 'Checkpoint files are named 0000000N.CPT, where N starts at 1.'
        source: ['fact 27']
        strength: documented
        code: [failsim.cluster.database.format_file_number, failsim.checkpoint.store.Slot]
        pins:
          - tests/cli/test_command_line.py::test_images_are_written_to_an_empty_folder
          - tests/crashes/test_store.py::test_image_is_a_standard_hive
      - id: image-is-a-hive
        statement: 'A checkpoint file is a registry hive (regf) that standard tools can open.'
        source: ['fact 29']
        strength: assumed
        code: [failsim.checkpoint.image.encode]
        pins:
          - tests/crashes/test_store.py::test_image_is_a_standard_hive
          - tests/hives/test_agreement.py::test_every_tool_reads_the_images_of_the_library
        fixed: 'the format is not documented, and RegSaveKey writes hives'
      - id: save-is-atomic
        statement: 'A save is atomic and durable. After a crash, either the complete old checkpoint or the complete new one exists.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.store.save]
        pins:
          - tests/crashes/test_crashes.py::test_store_recovers_from_every_crash_point
          - tests/crashes/test_sectors.py::test_partial_sector_writes_are_detected
        fixed: 'failsim''s store guarantees this; the behavior of Windows Server is not documented'
      - id: last-good-image
        statement: 'If a checkpoint file is damaged, the last good checkpoint is used and the damaged file is preserved.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.store.load]
        pins:
          - tests/crashes/test_store.py::test_damaged_image_is_quarantined_and_last_good_image_used
          - scenarios/damaged-checkpoint.yaml
        fixed: 'failsim''s store guarantees this; the behavior of Windows Server is not documented'
      - id: fencing
        statement: 'After another node claims the quorum disk, the previous owner''s saves are rejected and it stops its Cluster service.'
        source: ['fact 44', 'fact 79']
        strength: assumed
        code: [failsim.driver.core.quorum_disk.QuorumStore, failsim.driver.core.world.World]
        pins:
          - tests/crashes/test_owners.py::test_cluster_service_stops_on_the_losing_node
          - tests/crashes/test_owners.py::test_superseded_owner_is_refused_with_the_new_owners_name
          - scenarios/node-that-wakes.yaml
        fixed: 'failsim models the disk reservation with an ownership counter (epoch); it is documented that a node without the reservation cannot write'
      - id: no-quorum-no-save
        statement: 'Without the quorum disk, checkpoints cannot be saved or restored.'
        source: ['fact 90', 'KB 258078']
        strength: assumed
        code: [failsim.driver.core.quorum_disk.QuorumStore]
        pins:
          - scenarios/quorum-disk-gone.yaml
        fixed: 'the documentation implies it'
      - id: disk-full
        statement: 'Saves fail while the quorum disk is not writable.'
        source: ['fact 92', 'KB 251284']
        strength: documented
        code: [failsim.simulated.disk.QuorumDisk, failsim.checkpoint.engine.log_save_failed]
        pins:
          - scenarios/full-quorum-disk.yaml
          - scenarios/quorum-disk-recovers.yaml
      - id: one-transfer
        statement: 'The quorum disk handles one transfer at a time, in order of arrival.'
        source: ['our default']
        strength: assumed
        code: [failsim.simulated.disk.QuorumDisk]
        pins:
          - scenarios/not-yet-saved.yaml
          - tests/laws/test_saves.py::test_the_engine_never_loses_an_acknowledged_save
        fixed: 'there is only one disk; the duration of a transfer is configurable'
  - title: Resources
    clauses:
      - id: resource-states
        statement: 'A resource is Online, Offline, Failed, OnlinePending, or OfflinePending.'
        source: ['fact 58', 'MSDN clusresource-state']
        strength: documented
        code: [failsim.cluster.records.State]
        pins:
          - tests/laws/test_saves.py::test_a_resource_runs_on_its_owner_and_on_one_node_at_a_time
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: one-place
        statement: 'A resource is online on only one node at a time: the owner node of its group.'
        source: ['our default', 'fact 70']
        strength: assumed
        code: [failsim.cluster.resource.BringOnline]
        pins:
          - tests/laws/test_saves.py::test_a_resource_runs_on_its_owner_and_on_one_node_at_a_time
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
        fixed: 'this is the purpose of a failover cluster'
      - id: dependency-order-online
        statement: 'A resource''s dependencies come online before it does.'
        source: ['fact 71', 'KB 171791']
        strength: documented
        code: [failsim.cluster.resource.BringOnline]
        pins:
          - tests/driver/test_clauses.py::test_dependents_go_offline_on_failure_and_return_after_restart
          - tests/driver/test_setup.py::test_added_dependency_takes_effect_immediately
          - scenarios/dependent-service.yaml
      - id: or-dependency
        statement: 'One resource of an OR dependency is enough. The failure of another one stops no dependent and causes no failover.'
        source: ['fact 219']
        strength: documented
        code: [failsim.cluster.state.ClusterState.stopping_with]
        pins:
          - tests/cluster/test_resource_settings.py::test_one_address_of_an_or_dependency_is_enough
          - tests/cluster/test_resource_settings.py::test_multi_subnet_role_moves_to_the_other_address
      - id: address-subnets
        statement: 'An Offline IP address in the OR dependency of an online resource is in another subnet than the owner and its site. The Online one is not valid in another site, or on the second of two nodes.'
        source: ['fact 219']
        strength: assumed
        code: [failsim.scenario.loading.subnet_evidence.list_splits]
        pins:
          - tests/cluster/test_resource_settings.py::test_address_of_another_subnet_does_not_stand_in
        set: 'scenario: networks'
      - id: address-in-subnet
        statement: 'An IP address comes online only on a node in its subnet.'
        source: ['fact 219']
        strength: documented
        code: [failsim.cluster.addresses.in_subnet]
        pins:
          - tests/scenario/test_subnet_loading.py::test_a_role_stays_down_outside_its_subnet
      - id: client-wait
        statement: 'Clients can keep the address of another subnet for HostRecordTTL, plus any DNS replication between sites. With RegisterAllProvidersIP 1, the default for SQL Server, they can wait 21 s for each offline address. Neither is downtime.'
        source: ['fact 271']
        strength: documented
        code: [failsim.scenario.client_waits.list_client_waits]
        pins:
          - tests/scenario/test_client_waits.py::test_wait_of_a_run
      - id: vm-isolation
        statement: 'From Server 2016 on, a virtual machine stays on a lost node for the resiliency period, 240 s by default.'
        source: ['fact 220']
        strength: documented
        code: [failsim.cluster.membership.AwaitIsolatedNode]
        pins:
          - tests/cluster/test_resource_settings.py::test_crashed_host_keeps_its_virtual_machine_for_the_period
      - id: vm-isolation-settings
        statement: 'ResiliencyLevel is 2 by default. With level 1, a period of 0 or a quarantined node, a virtual machine fails over at once.'
        source: ['fact 220']
        strength: assumed
        code: [failsim.cluster.properties.isolation_period]
        pins:
          - tests/cluster/test_resource_settings.py::test_crashed_host_keeps_its_virtual_machine_for_the_period
        set: 'scenario: properties'
      - id: vm-runs-unmonitored
        statement: 'A virtual machine keeps running on an isolated node that has power, while the cluster has other members, unless its role has checkpoints.'
        source: ['fact 220']
        strength: assumed
        code: [failsim.driver.handlers.isolation.find_surviving_groups]
        pins:
          - tests/cluster/test_resource_settings.py::test_virtual_machine_outlives_a_short_partition
        set: 'scenario: isolated_vms_run'
      - id: offline-is-of-the-named
        statement: 'Taking a resource offline sets the persistent state of only that resource to offline, not that of its dependents.'
        source: ['fact 156', 'fact 157', 'MS-CMRP 3.1.4.1.19', 'MS-CMRP 3.1.4.2.19']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._resource]
        pins:
          - tests/cluster/test_as_documented.py::test_dependent_may_bring_an_offline_dependency_online
      - id: dependent-brings-its-needs
        statement: 'When a group comes online, a dependent resource might start a dependency that an administrator took offline. The sources disagree; a run without a seed starts it.'
        source: ['fact 158']
        strength: assumed
        code: [failsim.cluster.effects.MayBring]
        pins:
          - tests/cluster/test_as_documented.py::test_dependent_may_bring_an_offline_dependency_online
        fixed: 'failsim sweep samples both behaviors, and failsim check explores both'
      - id: disabled-service
        statement: 'A Generic Service that is disabled on its node (Start = 4) does not start. The resource fails with error 1058.'
        source: ['KB 290651']
        strength: documented
        code: [failsim.cluster.application.check_service_disabled]
        pins:
          - tests/cluster/test_as_documented.py::test_a_disabled_service_does_not_start
      - id: unavailable-resource
        statement: 'The cluster learns that a resource cannot run on a node only from a failed health check or start, and learns of the repair only from its next attempt.'
        source: ['fact 63', 'fact 65', 'fact 66']
        strength: assumed
        code: [failsim.cluster.components.blockers.find_blocker]
        pins:
          - scenarios/service-will-not-start.yaml
        fixed: 'the intervals of the health checks and RetryPeriodOnFailure set both delays'
      - id: dependency-order-offline
        statement: 'Taking a resource offline takes its dependents offline first.'
        source: ['fact 71', 'page learn.microsoft.com/powershell/module/failoverclusters/stop-clusterresource']
        strength: documented
        code: [failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/dependent-service.yaml
          - tests/driver/test_setup.py::test_added_dependency_takes_effect_immediately
      - id: dependency-in-group
        statement: 'A resource can depend only on resources in the same group.'
        source: ['fact 71', 'KB 171791']
        strength: documented
        code: [failsim.scenario.loader.load, failsim.cluster.reconfiguration.AddDependency]
        pins:
          - tests/scenario/test_malformed.py::test_malformed_scenario_error_has_a_location
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: failed-dependency
        statement: 'When a resource fails, its dependents are taken offline. They are brought online again after it restarts.'
        source: ['fact 71', 'KB 171791']
        strength: documented
        code: [failsim.cluster.resource.Recover]
        pins:
          - tests/driver/test_clauses.py::test_dependents_go_offline_on_failure_and_return_after_restart
      - id: offline-dependent-returns
        statement: 'A restart after a failure also starts dependents that were already offline, if their persistent state is online.'
        source: ['fact 71', 'fact 156']
        strength: assumed
        code: [failsim.cluster.resource.Recover.restart]
        pins:
          - tests/driver/test_clauses.py::test_restart_brings_an_offline_dependent_to_its_persistent_state
        fixed: 'to keep a dependent offline, take it offline by name'
      - id: online-time
        statement: 'A resource takes 1 s to come online. Unless you state that time, the slow end for its type is also estimated.'
        source: ['fact 253', 'fact 262', 'fact 263', 'fact 264', 'fact 265', 'fact 266', 'fact 267', 'fact 268']
        strength: assumed
        code: [failsim.cluster.resource.BringOnline, failsim.explore.reruns.unmeasured.with_slow_durations]
        pins:
          - tests/driver/test_measured.py::test_ranges_do_not_widen_unnoticed
          - scenarios/edit-while-coming-online.yaml
        set: 'timing: resource_online'
      - id: offline-time
        statement: 'A resource takes 1 s to go offline. Unless you state that time, the slow end for its type is also estimated.'
        source: ['fact 265', 'fact 268', 'our default']
        strength: assumed
        code: [failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/dependent-service.yaml
        set: 'timing: resource_offline'
      - id: looks-alive
        statement: 'The Resource Monitor runs the LooksAlive check every 5 s, which detects a process that has exited.'
        source: ['fact 63', 'MSDN resource-types-looksalivepollinterval']
        strength: documented
        code: [failsim.cluster.resource.PollResource]
        pins:
          - scenarios/restart-after-failure.yaml
          - tests/simulated/test_ticks.py::test_skipping_heartbeats_preserves_library_histories
      - id: poll-at-any-moment
        statement: 'A procedure starts at any phase of the health poll, so the cluster can notice a stopped service before the next change.'
        source: ['fact 63']
        strength: documented
        code: [failsim.driver.handlers.scripting.unnoticed_stops.ask_whether_stop_is_noticed]
        pins:
          - tests/runbook/test_timing.py::test_edit_after_a_direct_stop_depends_on_the_health_check
      - id: script-races
        statement: 'A script can be delayed for up to 60 s before a command, and so can a failback or a drain without -Wait. The cluster can take 20 s to start or stop a resource, or longer than a script waits. A direct start or stop always takes no time. A step with only Restart-Computer has none of these delays.'
        source: ['fact 64', 'fact 160', 'fact 201', 'our default']
        strength: assumed
        code: [failsim.driver.handlers.scripting.varied_times.take_command_delay, failsim.driver.handlers.scripting.varied_times.delay_moves, failsim.driver.handlers.scripting.varied_times.draw_pending_time, failsim.driver.handlers.scripting.varied_times.extend_pending_time]
        pins:
          - tests/runbook/test_timing.py::test_check_finds_a_race_that_one_run_wins
        set: 'timing: resource_online'
      - id: poll-interval-of-type
        statement: 'A poll interval of 0xFFFFFFFF means that the resource uses the interval of its resource type.'
        source: ['fact 63']
        strength: documented
        code: [failsim.driver.handlers.polls.start_polls]
        pins:
          - tests/driver/test_setup.py::test_property_changes_take_effect_at_run_time
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: is-alive
        statement: 'The more thorough IsAlive check runs every 60 s. Except for the generic types, it detects a hung process.'
        source: ['fact 63', 'MSDN resource-types-isalivepollinterval']
        strength: documented
        code: [failsim.cluster.resource.PollResource, failsim.cluster.conditions.ProcessUnhealthy]
        pins:
          - scenarios/hung-service.yaml
      - id: generic-hang
        statement: 'The cluster does not notice that a Generic Service or Generic Application hangs, unless the resource has detects_hang.'
        source: ['fact 62', 'fact 207']
        strength: documented
        code: [failsim.cluster.plan.ResourcePlan.fails_when_hung]
        pins:
          - tests/cluster/test_failure_handling.py::test_hang_is_detected_only_by_a_health_check_that_can
      - id: restart-ends-hang
        statement: 'A new process of a hung resource does not hang.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.handlers.processes.forget_hang]
        pins:
          - tests/driver/test_lasting_hangs.py::test_a_pass_that_needs_the_restart_to_end_the_hang_says_so
        set: 'scenario: restart_ends_hang'
      - id: sql-health-check
        statement: 'HealthCheckTimeout, FailureConditionLevel, the lease and the session timeout decide when a stall of SQL Server is noticed.'
        source: ['fact 223']
        strength: documented
        code: [failsim.driver.handlers.stalls.start_timeouts, failsim.driver.handlers.stalls.LoseSession]
        pins:
          - tests/driver/test_stalls.py::test_instance_fails_after_its_health_check_timeout
          - scenarios/sql-lease-timeout.yaml
      - id: sql-timeout-range
        statement: 'A lease lasts for half to all of LeaseTimeout, a hang may keep renewing it, and a new value may need a restart. Changing a setting during a hang starts the timeouts again.'
        source: ['fact 223']
        strength: assumed
        code: [failsim.driver.handlers.stalls.start_timeouts]
        pins:
          - tests/driver/test_stalls.py::test_new_lease_is_certain_to_apply_only_after_a_restart
        set: 'scenario: choices'
      - id: sql-hung-instance
        statement: 'An availability group that starts on a hung instance waits for up to PendingTimeout. As an alternative, it fails at once if it has a failover target.'
        source: ['fact 64', 'fact 250']
        strength: assumed
        code: [failsim.driver.handlers.processes.is_hung]
        pins:
          - tests/driver/test_stalls.py::test_restart_of_a_group_does_not_end_the_hang_of_its_instance
          - tests/driver/test_stalls.py::test_start_waits_for_a_stalled_instance
        set: 'scenario: choices'
      - id: sql-killed-instance
        statement: 'A killed stand-alone instance stays stopped, so the restart of its availability group fails. If only the resource fails, it restarts in place.'
        source: ['fact 251', 'fact 252']
        strength: assumed
        code: [failsim.driver.handlers.replicas.kill_instance]
        pins:
          - tests/driver/test_killed_instance.py::test_group_fails_over_as_measured
          - tests/driver/test_killed_instance.py::test_resource_restarts_in_place_while_its_instance_runs
        set: 'scenario: resource_only'
      - id: application-exit
        statement: 'The exit of a Generic Application is noticed almost at once, without a poll.'
        source: ['fact 208']
        strength: assumed
        code: [failsim.cluster.resource.WatchProcess]
        pins:
          - tests/cluster/test_failure_handling.py::test_exit_of_an_application_is_noticed_without_a_poll
        set: 'timing: application_exit'
      - id: hung-looks-alive
        statement: 'A hung process still exists, so it passes the LooksAlive check.'
        source: ['fact 62', 'fact 63']
        strength: assumed
        code: [failsim.cluster.conditions.ProcessGone]
        pins:
          - scenarios/hung-service.yaml
        fixed: 'each resource DLL decides whether LooksAlive detects a hang'
      - id: pending-timeout
        statement: 'A pending resource that reports no status within the pending timeout (PendingTimeout, 180 s) is terminated and marked as failed.'
        source: ['fact 64', 'MSDN resources-pendingtimeout']
        strength: documented
        code: [failsim.cluster.resource.BringOnline, failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/pending-timeout.yaml
      - id: pending-reports-nothing
        statement: 'A process reports no progress while it starts or stops, so the pending timeout limits the whole operation. A slow resource in a script check is the exception.'
        source: ['fact 64']
        strength: assumed
        code: [failsim.cluster.resource.BringOnline, failsim.cluster.records.Process]
        pins:
          - scenarios/pending-timeout.yaml
        set: 'timing: pending_timeout'
      - id: restart-delay
        statement: 'A restart waits for RestartDelay. There is no delay before Windows Server 2012.'
        source: ['fact 66', 'MSDN resources-restartdelay']
        strength: documented
        code: [failsim.cluster.resource.Recover.restart]
        pins:
          - tests/driver/test_clauses.py::test_a_restart_waits_for_its_delay
      - id: retry-period
        statement: 'A resource that remains failed is retried after RetryPeriodOnFailure, if that property is set.'
        source: ['fact 66', 'MSDN resources-retryperiodonfailure']
        strength: documented
        code: [failsim.cluster.resource.Recover.retry]
        pins:
          - tests/driver/test_clauses.py::test_failed_resource_is_retried_when_configured
      - id: restart-period-2022
        statement: 'From Windows Server 2022 on, RestartPeriod and RetryPeriodOnFailure are 10 minutes by default.'
        source: ['fact 211']
        strength: assumed
        code: [failsim.declarations.defaults.TEN_MINUTES]
        pins:
          - tests/cluster/test_failure_handling.py::test_restart_period_is_ten_minutes_from_server_2022
        set: 'scenario: defaults'
      - id: dependency-keeps-its-policy
        statement: 'An automatic start does not restart a failed dependency against the restart policy of that dependency.'
        source: ['fact 65', 'fact 71']
        strength: documented
        code: [failsim.cluster.resource.is_held_back]
        pins:
          - tests/cluster/test_failure_handling.py::test_dependent_does_not_restart_a_dependency_that_failed_to_start
      - id: retry-never
        statement: 'Before Windows Server 2008, a resource that remains failed is not retried unless RetryPeriodOnFailure is set.'
        source: ['KB 228923']
        strength: documented
        code: [failsim.declarations.settings.stored_default]
        pins:
          - tests/driver/test_clauses.py::test_failed_resource_is_retried_when_configured
          - scenarios/ping-pong.yaml
      - id: application-needs
        statement: 'A process reads its registry keys at startup and crashes if a value is invalid.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.application.Need]
        pins:
          - scenarios/ping-pong.yaml
        set: 'scenario: needs'
      - id: changed-settings-may-fail
        statement: 'After a script has changed a checkpointed key, the program of that role might fail to start, on any node, until the change is undone. A command that starts or moves the role then fails, and nothing is saved during a start that fails. A start without changed settings might fail too, and no rollback ends that. A running resource might have failed when a script tests its state after a change.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.handlers.scripting.start_failures.ask_whether_start_fails, failsim.driver.handlers.scripting.state_questions.ask_whether_resource_has_failed]
        pins:
          - tests/runbook/test_start_failures.py::test_rollback_while_the_resource_is_failed_is_lost
          - tests/runbook/test_start_failures.py::test_starting_the_role_reports_the_failure
        set: 'scenario: cases'
      - id: application-reads-always
        statement: 'A process that rereads its keys after every change crashes as soon as a value is invalid.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.application.Reads]
        pins:
          - scenarios/ping-pong-cured.yaml
        set: 'scenario: reads'
      - id: restart-action
        statement: 'RestartAction has three settings: do not restart, restart only, or restart and then fail over the group (the default).'
        source: ['fact 65', 'MSDN resources-restartaction']
        strength: documented
        code: [failsim.cluster.resource.Recover]
        pins:
          - tests/driver/test_setup.py::test_property_changes_take_effect_at_run_time
          - scenarios/restart-after-failure.yaml
      - id: restart-threshold
        statement: 'A resource is restarted up to RestartThreshold times (3) within RestartPeriod (900 s). After that, its group fails over.'
        source: ['fact 65', 'MSDN resources-restartthreshold', 'MSDN resources-restartperiod']
        strength: documented
        code: [failsim.cluster.resource.Recover, failsim.cluster.resource.LetFailureLapse, failsim.declarations.settings.stored_default]
        pins:
          - tests/driver/test_clauses.py::test_three_restarts_and_the_fourth_failure_moves_the_group
      - id: one-restart
        statement: 'In Windows Server 2008 and later, a resource is restarted once within RestartPeriod.'
        source: ['KB 947712', 'KB 228923']
        strength: documented
        code: [failsim.declarations.defaults.RESOURCE_DEFAULTS]
        pins:
          - tests/driver/test_clauses.py::test_from_2008_on_the_second_failure_moves_the_group
      - id: threshold-before-group
        statement: 'A group fails over only when a resource exceeds its restart threshold and is set to affect the group.'
        source: ['fact 68', 'KB 197047']
        strength: documented
        code: [failsim.cluster.resource.Recover.fail_over]
        pins:
          - tests/driver/test_clauses.py::test_three_restarts_and_the_fourth_failure_moves_the_group
          - tests/driver/test_setup.py::test_property_changes_take_effect_at_run_time
      - id: initiate-failure
        statement: 'Initiate Failure fails a resource immediately.'
        source: ['fact 68', 'KB 197047']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._resource]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/driver/test_setup.py::test_failover_skips_nodes_that_are_not_possible_owners
      - id: fail-online-only
        statement: 'Initiate Failure returns ERROR_RESMON_INVALID_STATE if the resource is not online.'
        source: ['MS-CMRP 3.1.4.1.17', 'fact 125']
        strength: MUST
        code: [failsim.driver.execution.cluster_commands._resource]
        pins:
          - tests/driver/test_clauses.py::test_only_an_online_resource_can_be_failed
          - tests/driver/test_clauses.py::test_pending_state_rejects_the_opposite_transition
      - id: offline-of-failed
        statement: 'From Server 2008 R2 on, a failed resource can be taken offline. Earlier releases return ERROR_RESOURCE_FAILED, and stop trying to bring it online.'
        source: ['MS-CMRP 3.1.4.1.19', 'MSDN offlineclusterresource']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._resource]
        pins:
          - tests/cluster/test_current_releases.py::test_rule_depends_on_the_release
          - tests/driver/test_clauses.py::test_a_failed_resource_that_is_taken_offline_is_left_alone
      - id: stays-failed
        statement: 'Before Server 2008 R2, a failed resource that is taken offline stays Failed until its whole group goes offline or moves, or until it is brought online.'
        source: ['MS-CMRP 3.1.4.1.19']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._resource]
        pins:
          - tests/driver/test_clauses.py::test_a_failed_resource_that_is_taken_offline_is_left_alone
        fixed: 'the protocol specifies the Offline state only for a call that succeeds'
      - id: event-1069
        statement: 'A resource failure logs event 1069.'
        source: ['fact 45', 'page learn.microsoft.com/windows-server/failover-clustering/system-events']
        strength: documented
        code: [failsim.cluster.resource.HandleFailure]
        pins:
          - tests/driver/test_clauses.py::test_failure_event_text_depends_on_the_generation
          - scenarios/restart-after-failure.yaml
          - scenarios/saves-on-failure.yaml
      - id: event-1205
        statement: 'From Windows Server 2008 on, event 1205 is logged when a resource has used up its restarts.'
        source: ['fact 45', 'fact 210']
        strength: documented
        code: [failsim.cluster.resource.role_failed_text]
        pins:
          - tests/cluster/test_failure_handling.py::test_events_of_current_releases
      - id: event-1254
        statement: 'A group that exceeds its failover threshold logs event 1254.'
        source: ['fact 45', 'page learn.microsoft.com/windows-server/failover-clustering/system-events']
        strength: documented
        code: [failsim.cluster.resource.Recover.fail_over]
        pins:
          - tests/driver/test_clauses.py::test_failure_event_text_depends_on_the_generation
      - id: event-1254-before-2008
        statement: 'Versions before Windows Server 2008 also log event 1254 for an exceeded failover threshold.'
        source: ['fact 45']
        strength: assumed
        code: [failsim.cluster.resource.Recover.fail_over]
        pins:
          - tests/driver/test_clauses.py::test_failure_event_text_depends_on_the_generation
          - scenarios/ping-pong.yaml
        fixed: 'an event needs an ID, and none is documented for those versions'
      - id: by-command-stays-offline
        statement: 'A resource that a command took offline stays offline across moves and failovers.'
        source: ['fact 156', 'fact 157', 'MS-CMRP 3.1.4.1.19', 'MS-CMRP 3.1.4.2.19']
        strength: documented
        code: [failsim.cluster.group.OnlineGroup]
        pins:
          - scenarios/stranded.yaml
          - scenarios/stranded-then-lost.yaml
      - id: properties
        statement: 'Common and private properties have their documented names, and their values are numbers or strings.'
        source: ['fact 61', 'fact 62', 'MSDN generic-service-private-properties']
        strength: documented
        code: [failsim.cluster.database.COMMON, failsim.cluster.database.PRIVATE]
        pins:
          - tests/scenario/test_malformed.py::test_malformed_scenario_error_has_a_location
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: property-range
        statement: 'A property value outside its documented range is rejected.'
        source: ['fact 65', 'fact 67']
        strength: documented
        code: [failsim.commands.cluster_exe.parse_property_value]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: property-defaults
        statement: 'Properties that have not been set show their documented defaults.'
        source: ['fact 63', 'fact 64', 'fact 65', 'fact 66', 'fact 67']
        strength: documented
        code: [failsim.driver.execution.listings.describe_resource, failsim.driver.execution.listings.describe_group, failsim.declarations.settings.stored_default]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: service-name
        statement: 'The ServiceName property identifies the service that a Generic Service resource runs.'
        source: ['fact 61', 'MSDN generic-service-private-properties']
        strength: documented
        code: [failsim.cluster.plan.ClusterPlan.service_name]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - scenarios/started-by-hand.yaml
      - id: service-of-sql-server
        statement: 'A SQL Server instance runs as MSSQLSERVER or MSSQL$INSTANCE, and its agent runs as SQLSERVERAGENT or SQLAgent$INSTANCE.'
        source: ['fact 188']
        strength: documented
        code: [failsim.declarations.resource_types.service_of]
        pins:
          - tests/declarations/test_resource_types.py::test_externally_stopped_service_is_detected_and_restarted
      - id: agent-depends-on-engine
        statement: 'The service of a clustered SQL Server Agent depends on the engine, which stops only after it or with force.'
        source: ['fact 188', 'our default']
        strength: assumed
        code: [failsim.sql_server.services.find_dependent_service]
        pins:
          - tests/scripts/test_dbatools.py::test_service_commands_bypass_the_cluster
          - tests/scripts/test_dbatools.py::test_engine_does_not_stop_while_the_agent_runs
        fixed: 'a cluster file does not list service dependencies'
      - id: service-startup-options
        statement: 'Startup options after net start apply to that start only, and write nothing.'
        source: ['our default']
        strength: assumed
        code: [failsim.commands.net_exe.parse]
        pins:
          - tests/scripts/test_dbatools.py::test_service_commands_bypass_the_cluster
        fixed: 'the options affect only the running engine, whose connections are not simulated'
      - id: dbatools-writes
        statement: 'dbatools writes on the computer that is named, or through the engine, and does not consider checkpoints.'
        source: ['page github.com/dataplat/dbatools']
        strength: documented
        code: [failsim.scripts.powershell.library.sql_server.dbatools._CHANGES]
        pins:
          - tests/scripts/test_dbatools.py::test_command_writes_its_settings
          - tests/scripts/test_dbatools.py::test_change_on_the_passive_node_is_lost
      - id: dbatools-restarts
        statement: 'dbatools stops and starts services directly, bypassing the cluster, also on a passive node.'
        source: ['page github.com/dataplat/dbatools']
        strength: documented
        code: [failsim.scripts.powershell.library.sql_server.dbatools_services.control]
        pins:
          - tests/scripts/test_dbatools.py::test_service_commands_bypass_the_cluster
      - id: other-types
        statement: 'Resource types other than disks and Generic Application start and stop like a Generic Service.'
        source: ['fact 187', 'our default']
        strength: assumed
        code: [failsim.declarations.resource_types.ResourceType]
        pins:
          - tests/declarations/test_resource_types.py::test_every_resource_type_moves_stops_and_starts
        set: 'scenario: type'
      - id: started-by-hand
        statement: 'A service started from the Services console uses the node''s local values, and the cluster does not know that it is running.'
        source: ['fact 53', 'fact 140', 'KB 188674', 'KB 238063']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._service, failsim.commands.net_exe.parse]
        pins:
          - scenarios/started-by-hand.yaml
      - id: delete-online
        statement: 'Deleting an online resource fails. failsim reports ERROR_RESOURCE_ONLINE on every release, although KB 258629 shows error 997.'
        source: ['fact 72', 'KB 258629']
        strength: observed
        code: [failsim.cluster.reconfiguration.DeleteResource]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: add-dependency-online
        statement: 'From Server 2008 on, a dependency can be added to an online resource; failsim assumes that the dependency must be online too. Earlier releases reject it.'
        source: ['MS-CMRP 3.1.4.1.20', 'MSDN addclusterresourcedependency', 'MS-CMRP 3.1.4.2.20']
        strength: documented
        code: [failsim.cluster.reconfiguration.AddDependency]
        pins:
          - tests/cluster/test_current_releases.py::test_rule_depends_on_the_release
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/driver/test_setup.py::test_added_dependency_takes_effect_immediately
      - id: remove-dependency-online
        statement: 'Before Server 2008, a dependency can be removed only while both resources are Offline or Failed. Later releases refuse only to remove an online member of an OR dependency from a running resource.'
        source: ['MS-CMRP 3.1.4.1.21', 'MS-CMRP 3.1.4.2.21']
        strength: documented
        code: [failsim.cluster.reconfiguration.RemoveDependency]
        pins:
          - tests/cluster/test_current_releases.py::test_online_member_of_an_or_dependency_cannot_be_removed
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: change-group-same-node
        statement: 'A resource can move to another group only if both groups have the same owner node.'
        source: ['MSDN clusresource-changeresourcegroup']
        strength: documented
        code: [failsim.cluster.reconfiguration.ChangeGroup]
        pins:
          - tests/driver/test_setup.py::test_moving_a_resource_moves_its_dependency_tree
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
  - title: Groups
    clauses:
      - id: group-states
        statement: 'A group is shown as Online, Offline, Partially Online, Failed or pending.'
        source: ['fact 59', 'fact 119', 'TechNet cc783967']
        strength: documented
        code: [failsim.driver.execution.listings.format_group_status]
        pins:
          - tests/cluster/test_current_releases.py::test_group_can_be_failed_or_pending
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: group-moves-whole
        statement: 'A group moves as a unit. It goes offline on the old node, which saves its checkpoints, and comes online on the new node, which restores them.'
        source: ['fact 5', 'MSDN checkpointing']
        strength: documented
        code: [failsim.cluster.group.MoveGroup]
        pins:
          - scenarios/application-updates-itself.yaml
          - tests/driver/test_setup.py::test_group_move_completes_when_the_group_is_online
      - id: preferred-owners
        statement: 'A group''s node list contains its preferred owners, followed by the other nodes in order of ID. A move with no target goes to the first node in the list.'
        source: ['fact 69', 'fact 151', 'KB 299631', 'MSDN clusresgroup-move']
        strength: documented
        code: [failsim.cluster.state.ClusterState.best_owner]
        pins:
          - tests/driver/test_setup.py::test_changed_preferred_owners_take_effect
      - id: next-owner
        statement: 'After a resource failure, a group moves to the next node in its node list, wrapping around to the first. A group with preferred owners does the same after a node failure.'
        source: ['KB 299631', 'page blogs.msdn.microsoft.com/clustering/2008/10/14/preferred-owners-in-a-cluster']
        strength: documented
        code: [failsim.cluster.state.ClusterState.best_owner, failsim.cluster.state.ClusterState.heir]
        pins:
          - tests/driver/test_clauses.py::test_failing_group_moves_to_the_next_node_in_its_list
          - tests/reference/test_reference.py::test_the_reference_agrees
      - id: random-owner
        statement: 'A group without preferred owners goes to a random active node when its node fails or when it is moved with no target.'
        source: ['fact 152', 'fact 153', 'KB 299631']
        strength: documented
        code: [failsim.cluster.state.ClusterState.by_chance]
        pins:
          - tests/driver/test_owners.py::test_group_without_preferred_owners_moves_to_any_up_node
          - tests/driver/test_owners.py::test_a_move_whose_preferred_owners_are_all_down_goes_to_any_other
      - id: random-owner-when-service-stops
        statement: 'The random choice also applies when the owner node''s Cluster service is stopped, and in versions before Windows Server 2003.'
        source: ['fact 152', 'fact 154', 'fact 164']
        strength: assumed
        code: [failsim.cluster.node.LeaveCluster, failsim.cluster.state.ClusterState.by_chance]
        pins:
          - tests/driver/test_owners.py::test_group_without_preferred_owners_moves_to_any_up_node
        set: 'scenario: preferred_owners'
      - id: possible-owners
        statement: 'A resource moves only to its possible owners.'
        source: ['fact 70', 'KB 197047']
        strength: documented
        code: [failsim.cluster.state.ClusterState.may_host]
        pins:
          - tests/driver/test_setup.py::test_a_group_goes_to_possible_owners_only
      - id: no-possible-owner
        statement: 'If no possible owner is active, another node hosts the resource and it stays Offline.'
        source: ['MS-CMRP 3.1.4.1.25', 'fact 70', 'MS-CMRP 3.1.4.2.25']
        strength: MUST
        code: [failsim.cluster.state.ClusterState.heir, failsim.cluster.resource.BringOnline]
        pins:
          - tests/driver/test_setup.py::test_where_no_possible_owner_is_left_a_resource_stays_offline
      - id: possible-owner-returns
        statement: 'A group on a node that is not a possible owner moves to one that becomes available.'
        source: ['fact 212', 'MS-CMRP 3.1.4.1.25', 'MS-CMRP 3.1.4.2.25']
        strength: MUST
        code: [failsim.cluster.group.AwaitPossibleOwner]
        pins:
          - tests/cluster/test_failure_handling.py::test_role_returns_to_its_only_possible_owner
      - id: remove-current-owner
        statement: 'The owner node stays a possible owner of a resource that is online or pending. Before Server 2008, the whole group must be offline to remove it.'
        source: ['MS-CMRP 3.1.4.1.25', 'MS-CMRP 3.1.4.2.25']
        strength: MUST
        code: [failsim.cluster.reconfiguration.RemoveOwner]
        pins:
          - tests/cluster/test_current_releases.py::test_rule_depends_on_the_release
      - id: move-to-current-owner
        statement: 'A move to the current owner node succeeds and changes nothing.'
        source: ['MS-CMRP 3.1.4.2.53']
        strength: MUST
        code: [failsim.driver.execution.cluster_commands._move]
        pins:
          - tests/cluster/test_current_releases.py::test_command_depends_on_the_state_of_its_nodes
      - id: drain-target-up
        statement: 'A drain to a target node that is not Up is rejected.'
        source: ['MS-CMRP 3.1.4.2.126']
        strength: MUST
        code: [failsim.driver.execution.cluster_commands._check_drain]
        pins:
          - tests/cluster/test_current_releases.py::test_command_depends_on_the_state_of_its_nodes
      - id: start-beside-rival
        statement: 'A group cannot be started on a node from which enforced anti-affinity excludes it.'
        source: ['MS-CMRP 3.1.4.2.50', 'fact 217']
        strength: MUST
        code: [failsim.driver.execution.cluster_commands._group]
        pins:
          - tests/cluster/test_current_releases.py::test_start_next_to_an_enforced_rival_is_rejected
      - id: move-to-no-owner
        statement: 'A move to a node that is not a possible owner is rejected.'
        source: ['MS-CMRP 3.1.4.1.53', 'MS-CMRP 3.1.4.2.53']
        strength: SHOULD
        code: [failsim.driver.execution.cluster_commands._move]
        pins:
          - tests/driver/test_setup.py::test_a_group_goes_to_possible_owners_only
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: move-to-no-owner-number
        statement: 'The error for a move to a node that is not a possible owner is ERROR_HOST_NODE_NOT_RESOURCE_OWNER.'
        source: ['fact 125']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._move]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
        fixed: 'the protocol gives no error code, so failsim chooses one'
      - id: failover-threshold
        statement: 'A group fails over up to FailoverThreshold times (10) within FailoverPeriod (6 h). After that, it is left in the failed state.'
        source: ['fact 67', 'SDK98 cluprops_3t2r', 'SDK98 cluprops_4n03']
        strength: documented
        code: [failsim.cluster.resource.Recover.fail_over, failsim.cluster.resource.LetFailoverLapse, failsim.cluster.properties.failover_threshold]
        pins:
          - tests/driver/test_clauses.py::test_a_group_beyond_its_threshold_is_left_failed
          - tests/driver/test_setup.py::test_property_changes_take_effect_at_run_time
          - scenarios/ping-pong.yaml
      - id: target-gone
        statement: 'If the target node goes down while a group is going offline for a move, the group comes back online on its original node.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.group.MoveGroup]
        pins:
          - tests/driver/test_clauses.py::test_group_returns_to_source_when_move_target_crashes
        fixed: 'the group needs an owner, and the original node is available'
      - id: no-failback
        statement: 'By default, a group does not fail back.'
        source: ['fact 69', 'MSDN groups-autofailbacktype']
        strength: documented
        code: [failsim.declarations.settings.stored_default, failsim.cluster.group.FailBack]
        pins:
          - tests/driver/test_clauses.py::test_failback_happens_only_when_enabled
      - id: failback
        statement: 'With AutoFailbackType 1, a group fails back when a preferred owner rejoins or forms the cluster.'
        source: ['fact 69', 'KB 197047', 'MSDN groups-autofailbacktype']
        strength: documented
        code: [failsim.cluster.group.FailBack]
        pins:
          - tests/driver/test_clauses.py::test_failback_happens_only_when_enabled
          - tests/cluster/test_obstacles.py::test_a_role_fails_back_whichever_node_forms_the_cluster
          - scenarios/failback-in-change.yaml
      - id: failback-window
        statement: 'A group fails back only during its failback window. The window applies only if both its start and its end are set.'
        source: ['fact 69', 'MSDN groups-failbackwindowstart']
        strength: documented
        code: [failsim.cluster.properties.failback_window, failsim.cluster.group.FailBack]
        pins:
          - tests/driver/test_clauses.py::test_incomplete_failback_window_is_ignored
          - scenarios/failback-in-change.yaml
      - id: failback-joins-only
        statement: 'Failback is triggered only when a node joins or forms the cluster, not when a paused node is resumed.'
        source: ['fact 69']
        strength: assumed
        code: [failsim.cluster.group.FailBack]
        pins:
          - tests/driver/test_clauses.py::test_resuming_a_node_does_not_trigger_failback
        set: 'property: AutoFailbackType'
      - id: delete-group
        statement: 'A group that contains resources cannot be deleted.'
        source: ['MS-CMRP 3.1.4.1.44']
        strength: documented
        code: [failsim.cluster.reconfiguration.DeleteGroup]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: create-group-owner
        statement: 'A new group is owned by the node where the command ran.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.reconfiguration.CreateGroup]
        pins:
          - tests/driver/test_setup.py::test_new_group_accepts_resources_and_fails_over
        set: 'scenario: on'
  - title: Nodes, membership, and quorum
    clauses:
      - id: node-states
        statement: 'A node is Up, Down, Paused or Joining.'
        source: ['fact 60', 'MSDN clusnode-state']
        strength: documented
        code: [failsim.cluster.records.NodeStatus]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - scenarios/graceful-stop.yaml
      - id: paused-hosts-nothing-new
        statement: 'A paused node is an active member, but receives no groups while another node can host them.'
        source: ['fact 60', 'MSDN clusnode-state', 'MS-CMRP 3.1.4.1.70', 'MS-CMRP 3.1.4.2.125']
        strength: MUST
        code: [failsim.cluster.state.ClusterState.is_paused, failsim.cluster.state.ClusterState.best_owner]
        pins:
          - tests/driver/test_clauses.py::test_paused_node_keeps_its_groups_and_accepts_no_new_ones
      - id: drained-node
        statement: 'Suspend-ClusterNode -Drain pauses a node and moves its groups to other nodes.'
        source: ['page learn.microsoft.com/powershell/module/failoverclusters/suspend-clusternode']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._drain]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: failed-drain
        statement: 'A drain that finds no target for a group leaves it online, and does not pause the node. With -ForceDrain, the group is stopped and moved, and the node is paused.'
        source: ['page learn.microsoft.com/powershell/module/failoverclusters/suspend-clusternode']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._drain]
        pins:
          - tests/cluster/test_obstacles.py::test_a_drain_that_cannot_move_a_role_does_not_pause_the_node
          - tests/cluster/test_obstacles.py::test_a_forced_drain_stops_the_role_and_pauses_the_node
      - id: drain-rejected
        statement: 'A drain is rejected while another one moves groups off the node, or if no other node is Up.'
        source: ['MS-CMRP 3.1.4.2.125']
        strength: MUST
        code: [failsim.driver.execution.cluster_commands._check_drain]
        pins:
          - tests/cluster/test_obstacles.py::test_a_drain_is_rejected
          - tests/cluster/test_obstacles.py::test_a_paused_node_can_be_drained
      - id: node-commands-once
        statement: 'Start-ClusterNode fails on a node that is Up.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._start_cluster_service]
        pins:
          - tests/cluster/test_obstacles.py::test_a_pause_can_be_repeated_but_not_a_start
        set: 'scenario: fails'
      - id: members-view
        statement: 'For every command, a failed node is Up until the members remove it, and Down from then on.'
        source: ['fact 60', 'fact 74']
        strength: documented
        code: [failsim.cluster.state.ClusterState.status_of]
        pins:
          - tests/cluster/test_obstacles.py::test_a_failed_node_is_up_until_the_members_remove_it
      - id: result-from-state
        statement: 'A command that waits for a start or stop fails unless the resources have reached that state.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.execution.results._find_shortfall]
        pins:
          - tests/cluster/test_obstacles.py::test_a_stop_that_times_out_fails
          - tests/cluster/test_obstacles.py::test_a_start_that_fails_is_reported_by_every_shell
        set: 'scenario: Start-ClusterGroup -Wait'
      - id: drain-waits
        statement: 'In a procedure, Suspend-ClusterNode -Drain -Wait succeeds only when the node owns no role, also if a move was under way.'
        source: ['fact 192']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._drain]
        pins:
          - tests/runbook/test_timing.py::test_drain_waits_for_a_role_that_is_already_leaving
          - tests/runbook/test_timing.py::test_drain_fails_if_the_role_has_nowhere_to_go
        set: 'scenario: Suspend-ClusterNode -Drain'
      - id: drained-groups-return
        statement: 'Resume-ClusterNode -Failback moves the drained groups back, either immediately or according to each group''s failback policy.'
        source: ['fact 160']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._failback_operations]
        pins:
          - tests/cluster/test_as_documented.py::test_drained_groups_fail_back_when_requested
      - id: drained-groups-stay
        statement: 'Without -Failback, Resume-ClusterNode does not move the drained groups back.'
        source: ['fact 160']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._failback_operations]
        pins:
          - tests/cluster/test_as_documented.py::test_drained_groups_fail_back_when_requested
        set: 'scenario: Resume-ClusterNode -Failback'
      - id: move-must-arrive
        statement: 'Like a drain, a command that waits for a move fails if the group does not reach its destination.'
        source: ['fact 192']
        strength: assumed
        code: [failsim.driver.execution.results._find_shortfall]
        pins:
          - tests/driver/test_unmet_requests.py::test_a_move_fails_if_the_role_does_not_arrive
        set: 'scenario: Move-ClusterGroup -Wait'
      - id: drain-from-2012
        statement: 'Draining a node requires Windows Server 2012 or later.'
        source: ['fact 162']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._node]
        pins:
          - tests/cluster/test_as_documented.py::test_server_2008_r2_drains_no_node
      - id: paused-last-resort
        statement: 'If only paused nodes remain, one of them takes over the groups of a node that left, and keeps them offline.'
        source: ['MS-CMRP 3.1.4.1.70', 'MS-CMRP 3.1.4.2.125']
        strength: MUST
        code: [failsim.cluster.state.ClusterState.keeper, failsim.cluster.group.OnlineGroup]
        pins:
          - tests/driver/test_clauses.py::test_paused_node_is_last_resort_host_and_keeps_group_offline
          - tests/laws/test_membership.py::test_group_without_a_host_waits_for_an_eligible_node
      - id: paused-until-resumed
        statement: 'A group that is kept offline on a paused node comes online as soon as that node is resumed or another node can host it.'
        source: ['MS-CMRP 3.1.4.1.18', 'fact 60']
        strength: assumed
        code: [failsim.cluster.conditions.HasHost]
        pins:
          - tests/driver/test_clauses.py::test_paused_node_is_last_resort_host_and_keeps_group_offline
        fixed: 'the cluster must maintain each resource''s persistent state; when it retries is not documented'
      - id: paused-nothing-online
        statement: 'Nothing can be brought online on a paused node. Bringing a group online there fails with ERROR_SHARING_PAUSED.'
        source: ['MS-CMRP 3.1.4.1.50', 'MS-CMRP 3.1.4.1.70', 'MSDN pauseclusternode', 'MS-CMRP 3.1.4.2.50']
        strength: MUST
        code: [failsim.driver.execution.cluster_commands._group, failsim.cluster.resource.BringOnline]
        pins:
          - tests/driver/test_clauses.py::test_nothing_comes_online_on_a_paused_node
      - id: paused-nothing-online-number
        statement: 'Bringing a single resource online on a paused node also fails with ERROR_SHARING_PAUSED.'
        source: ['MS-CMRP 3.1.4.1.70']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._resource]
        pins:
          - tests/driver/test_clauses.py::test_nothing_comes_online_on_a_paused_node
        fixed: 'the protocol gives no error code, so failsim chooses one'
      - id: paused-failure-moves
        statement: 'A resource that fails on a paused node is not restarted there until the node is resumed. Its group fails over immediately if RestartAction allows it.'
        source: ['MS-CMRP 3.1.4.1.70']
        strength: assumed
        code: [failsim.cluster.resource.Recover]
        pins:
          - tests/driver/test_clauses.py::test_nothing_comes_online_on_a_paused_node
        set: 'property: RestartAction'
      - id: paused-persists
        statement: 'A paused node is still paused after a restart.'
        source: ['MSDN clusnode-pause', 'MSDN pauseclusternode']
        strength: documented
        code: [failsim.cluster.records.NodeRecord.as_member, failsim.cluster.node.StartService]
        pins:
          - tests/driver/test_clauses.py::test_a_paused_node_is_still_paused_after_a_restart
      - id: heartbeat
        statement: 'Nodes send a heartbeat every 1.2 s, from every interface to every interface.'
        source: ['fact 74', 'KB 892422']
        strength: documented
        code: [failsim.cluster.membership.HearNode, failsim.cluster.profile.TIMERS]
        pins:
          - tests/simulated/test_ticks.py::test_node_is_lost_after_six_missed_heartbeats
          - tests/laws/test_membership.py::test_two_missed_heartbeats_on_one_network_are_only_logged
      - id: network-roles
        statement: 'Nodes communicate over internal and mixed networks. A client-only network is only monitored.'
        source: ['KB 892422']
        strength: documented
        code: [failsim.cluster.network.Role]
        pins:
          - tests/laws/test_membership.py::test_node_is_lost_only_when_all_internal_networks_fail
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: communication-lost
        statement: 'Up to Windows Server 2003, two missed heartbeats on a network log event 1123. Event 1122 is logged when heartbeats resume.'
        source: ['fact 44', 'fact 74', 'KB 892422']
        strength: documented
        code: [failsim.cluster.membership.HearNode.report]
        pins:
          - tests/laws/test_membership.py::test_two_missed_heartbeats_on_one_network_are_only_logged
          - scenarios/one-network-of-two.yaml
      - id: unnamed-network
        statement: 'If a scenario declares no networks, the cluster has one network for all traffic and logs no events about it.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.plan.ClusterPlan.reports_networks]
        pins:
          - scenarios/checkpoint-added.yaml
        set: 'scenario: networks'
      - id: node-removed
        statement: 'When a regroup (a recalculation of cluster membership) removes a node, the remaining nodes log event 1135.'
        source: ['fact 44', 'KB 892422']
        strength: documented
        code: [failsim.cluster.membership.install_view]
        pins:
          - scenarios/heard-by-nobody.yaml
      - id: heartbeats-missed
        statement: 'After six missed heartbeats on all internal networks, a node is considered down and a regroup starts.'
        source: ['fact 74', 'KB 892422']
        strength: documented
        code: [failsim.cluster.conditions.may_regroup, failsim.cluster.profile.COUNTS]
        pins:
          - tests/simulated/test_ticks.py::test_node_is_lost_after_six_missed_heartbeats
          - tests/laws/test_membership.py::test_node_is_lost_only_when_all_internal_networks_fail
          - scenarios/change-while-online.yaml
      - id: heartbeats-from-2019
        statement: 'Windows Server 2019 and later remove a node after 20 missed heartbeats. This is documented for 2019, and observed on 2022.'
        source: ['fact 239', 'fact 211']
        strength: assumed
        code: [failsim.scenario.notes.list_notes]
        pins:
          - tests/cluster/test_failure_handling.py::test_default_heartbeat_threshold_is_a_stated_assumption_from_2019
        set: 'timing: heartbeats_missed'
      - id: late-heartbeats
        statement: 'If all heartbeats are delayed by the same amount, only the gap before the first delayed heartbeat is detected.'
        source: ['fact 74']
        strength: assumed
        code: [failsim.driver.handlers.membership.Delay]
        pins:
          - tests/laws/test_membership.py::test_constant_delay_is_detected_by_its_initial_gap
        set: 'scenario: network-loss'
      - id: regroup-stages
        statement: 'The stages of a regroup are activate, closing, pruning, cleanup 1, cleanup 2, and stabilized.'
        source: ['fact 76', 'page Vogels et al., FTCS 1998']
        strength: documented
        code: [failsim.cluster.membership.Regroup, failsim.cluster.membership.GoOn]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: regroup-activate-time
        statement: 'The activate stage of a regroup, which announces a missing node, takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
        set: 'timing: regroup_activate'
      - id: regroup-closing-time
        statement: 'The closing stage of a regroup, which determines the participating nodes, takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
        set: 'timing: regroup_closing'
      - id: regroup-pruning-time
        statement: 'The pruning stage of a regroup, which selects the surviving nodes, takes no time apart from arbitration.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
        set: 'timing: regroup_pruning'
      - id: regroup-cleanup-1-time
        statement: 'The first cleanup stage of a regroup takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
        set: 'timing: regroup_cleanup_1'
      - id: regroup-cleanup-2-time
        statement: 'The second cleanup stage of a regroup takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
        set: 'timing: regroup_cleanup_2'
      - id: survivors-connected
        statement: 'All nodes that survive a regroup can communicate with each other in both directions. Pruned nodes leave the cluster.'
        source: ['fact 76', 'page Vogels et al., FTCS 1998']
        strength: documented
        code: [failsim.cluster.regroup.sides]
        pins:
          - tests/laws/test_membership.py::test_survivors_are_fully_connected_and_disjoint
          - tests/laws/test_membership.py::test_node_that_cannot_send_is_pruned
          - scenarios/heard-by-nobody.yaml
      - id: pruning-choice
        statement: 'Among fully connected sets of nodes, a regroup prefers the set with the quorum owner, and then the largest set. In a tie, run takes the nodes that are listed first, and check favors each node in turn.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.regroup.find_best_clique, failsim.cluster.regroup.list_prunings]
        pins:
          - tests/laws/test_membership.py::test_the_owner_of_the_disk_survives
          - tests/laws/test_membership.py::test_pruning_keeps_the_largest_connected_set
          - tests/laws/test_list_order.py::test_either_end_of_a_cut_link_can_be_removed
        fixed: 'it is documented that the quorum owner survives, but not how the other nodes are chosen'
      - id: put-out-by-a-newer-view
        statement: 'A node that was removed from the cluster stops its Cluster service when it hears from a current member.'
        source: ['fact 76', 'our default']
        strength: assumed
        code: [failsim.cluster.state.ClusterState.outcasts]
        pins:
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
        fixed: 'only one set of members can be active; how Windows Server informs the removed node is not documented'
      - id: survivors-hold-quorum
        statement: 'The nodes that survive a regroup include the owner of the quorum resource.'
        source: ['fact 76', 'page Vogels et al., FTCS 1998']
        strength: documented
        code: [failsim.cluster.majority.quorum_status]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
          - scenarios/split-brain-avoided.yaml
      - id: survivors-take-groups
        statement: 'The surviving nodes take over the groups of a node that left and bring them online.'
        source: ['fact 81', 'KB 257901']
        strength: documented
        code: [failsim.cluster.membership.TakeGroup]
        pins:
          - scenarios/change-while-online.yaml
          - scenarios/killed-service.yaml
          - tests/laws/test_membership.py::test_group_without_a_host_waits_for_an_eligible_node
      - id: reservation-held
        statement: 'Only one node at a time can reserve a disk. A bus reset breaks the reservation, and a graceful shutdown releases it.'
        source: ['fact 77', 'KB 309186']
        strength: documented
        code: [failsim.driver.handlers.membership.PERFORMERS]
        pins:
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/disk-ignores-reservations.yaml
      - id: challenge-waits
        statement: 'A node that challenges for the quorum disk resets the bus, waits 10 s, and then tries to reserve the disk.'
        source: ['fact 78', 'page microsoft.public.windows.server.clustering 2004-07-14']
        strength: documented
        code: [failsim.cluster.quorum.challenge]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/split-brain-avoided.yaml
      - id: wait-begins-anew
        statement: 'A challenging node restarts its wait if another node resets the bus in the meantime.'
        source: ['fact 77', 'our default']
        strength: assumed
        code: [failsim.cluster.quorum.challenge]
        pins:
          - tests/laws/test_membership.py::test_interrupted_challenger_restarts_its_wait
        set: 'timing: arbitration_wait'
      - id: reservation-renewed
        statement: 'The owner of the quorum disk renews its reservation every 3 s, even after a bus reset.'
        source: ['fact 78', 'page microsoft.public.windows.server.clustering 2004-07-14']
        strength: documented
        code: [failsim.cluster.membership.RenewReservation]
        pins:
          - tests/simulated/test_ticks.py::test_fault_repaired_before_reservation_renewal_is_not_detected
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/quorum-disk-gone.yaml
      - id: reservation-lost
        statement: 'If the owner of the quorum disk cannot renew its reservation, the Cluster service stops on that node and on the others.'
        source: ['fact 79', 'fact 80', 'KB 169414']
        strength: documented
        code: [failsim.cluster.membership.renew]
        pins:
          - scenarios/quorum-disk-gone.yaml
          - tests/simulated/test_ticks.py::test_fault_repaired_before_reservation_renewal_is_not_detected
      - id: slow-owner-loses
        statement: 'A frozen node loses the quorum disk, and its Cluster service stops when the node resumes.'
        source: ['fact 79', 'TechNet cc962262']
        strength: documented
        code: [failsim.driver.handlers.nodes.thaw, failsim.cluster.membership.RenewLate]
        pins:
          - scenarios/node-that-wakes.yaml
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: loser-withdraws
        statement: 'The node that loses arbitration stops its Cluster service.'
        source: ['fact 80', 'KB 176320']
        strength: documented
        code: [failsim.cluster.membership.GoOn]
        pins:
          - scenarios/split-brain-avoided.yaml
          - scenarios/wrong-side.yaml
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: take-after-withdrawal
        statement: 'In Windows 2000 and later, the winning side of a network partition takes over the loser''s groups only after the loser has stopped.'
        source: ['fact 76', 'our default']
        strength: assumed
        code: [failsim.cluster.conditions.NodeGone]
        pins:
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/wrong-side.yaml
        set: 'timing: arbitration_wait'
      - id: overlap
        statement: 'On NT 4.0, the owner of the quorum disk brings all groups online immediately, while the other node is still running its groups.'
        source: ['fact 167', 'KB 289863']
        strength: documented
        code: [failsim.cluster.conditions.NodeGone]
        pins:
          - tests/cluster/test_as_documented.py::test_nt4_runs_a_service_on_two_nodes_until_the_loser_withdraws
      - id: winner-takes-all
        statement: 'A challenging node that wins the quorum disk takes over all groups immediately, even if another node is still running them.'
        source: ['fact 78', 'page microsoft.public.windows.server.clustering 2004-07-14']
        strength: documented
        code: [failsim.cluster.state.ClusterState.goes_on_apart]
        pins:
          - scenarios/disk-ignores-reservations.yaml
      - id: join-or-form
        statement: 'When the Cluster service starts, it joins the existing cluster. If it cannot, it arbitrates for the quorum disk and forms the cluster.'
        source: ['fact 83', 'KB 217147']
        strength: documented
        code: [failsim.cluster.node.StartService]
        pins:
          - scenarios/quorum-disk-gone.yaml
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
      - id: neither-join-nor-form
        statement: 'A Cluster service that can neither join nor form a cluster logs event 1009 and stops.'
        source: ['fact 42', 'KB 251284']
        strength: documented
        code: [failsim.cluster.node.StartService.form]
        pins:
          - tests/driver/test_clauses.py::test_service_that_cannot_join_or_form_logs_1009_and_stops
      - id: join-after-removal
        statement: 'A node that restarts before the others have removed it from the membership can join only after they have done so.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.node.StartService, failsim.cluster.conditions.MayJoin]
        pins:
          - tests/reference/test_reference.py::test_the_reference_agrees
        set: 'timing: heartbeats_missed'
      - id: boot-time
        statement: 'A node takes time to boot.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.node.Boot]
        pins:
          - scenarios/fast-crash.yaml
        set: 'timing: node_boot'
      - id: service-start-time
        statement: 'The Cluster service takes time to start.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.node.StartService]
        pins:
          - scenarios/quorum-disk-gone.yaml
        set: 'timing: service_start'
      - id: graceful-stop
        statement: 'Stopping the Cluster service gracefully first moves the node''s groups, with the usual checkpoint saves. Meanwhile, the node takes no groups and brings nothing online.'
        source: ['fact 123', 'our default']
        strength: assumed
        code: [failsim.cluster.node.LeaveCluster]
        pins:
          - scenarios/graceful-stop.yaml
          - tests/cluster/test_recovery.py::test_only_possible_owner_stops
        fixed: 'to kill the service instead, use the stop-service fault'
      - id: stop-cluster
        statement: 'Stop-Cluster takes every role offline on its owner node, and then stops the Cluster service on all nodes. No role moves.'
        source: ['page Microsoft Learn, Stop-Cluster', 'page PowerChute help, Hyper-V Failover Cluster with Cluster Stop and VM Migration']
        strength: documented
        code: [failsim.cluster.node.LeaveCluster]
        pins:
          - tests/cluster/test_stop_cluster.py::test_roles_stop_on_their_owners_before_any_node
      - id: stop-cluster-keeps-votes
        statement: 'Stop-Cluster stops the nodes at the same instant. Their votes stay as they are, and no node misses a write.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.conditions.MayStopWithCluster]
        pins:
          - tests/cluster/test_stop_cluster.py::test_no_node_loses_its_vote_or_misses_a_change
        set: 'scenario: steps'
      - id: start-cluster-order
        statement: 'Start-Cluster starts the nodes in listed order. A check lets any nodes with quorum come first, and take the roles of the others.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.execution.start_order.starts_late]
        pins:
          - tests/cluster/test_stop_cluster.py::test_any_node_can_start_last_and_lose_its_role
        set: 'scenario: choices'
      - id: killed-service-noticed
        statement: 'From Windows Server 2016 on, connected nodes notice a killed Cluster service after 4 s, without waiting for heartbeats.'
        source: ['fact 209']
        strength: assumed
        code: [failsim.cluster.membership.NoticeExit]
        pins:
          - tests/cluster/test_failure_handling.py::test_killed_service_is_noticed_without_heartbeats
        set: 'timing: service_exit'
      - id: lossy-link-breaks
        statement: 'If lost heartbeats reach the threshold, that regroup treats the link between the two nodes as broken in both directions.'
        source: ['fact 74']
        strength: assumed
        code: [failsim.cluster.membership.Regroup]
        pins:
          - tests/cluster/test_lost_heartbeats.py::test_a_node_is_removed_at_the_threshold
        fixed: 'the messages of a regroup are not simulated individually'
      - id: heartbeat-delay-changes
        statement: 'A new heartbeat delay applies at once, and missed heartbeats still count.'
        source: ['fact 75']
        strength: assumed
        code: [failsim.driver.handlers.cluster_changes.apply_change]
        pins:
          - tests/driver/test_component_state.py::test_missed_heartbeats_still_count_after_the_delay_changes
        fixed: 'for a delay that applies later, move the step'
      - id: shutdown-turns-off
        statement: 'A shutdown or restart moves the roles away, and discards volatile keys.'
        source: ['fact 164', 'fact 200', 'winreg RegCreateKeyEx']
        strength: documented
        code: [failsim.driver.handlers.nodes.shut_down, failsim.cluster.node.Reboot]
        pins:
          - tests/driver/test_computers.py::test_a_restart_runs_on_its_target
          - tests/driver/test_computers.py::test_a_shutdown_flushes_the_registry
      - id: reply-needs-route
        statement: 'A request over a broken route fails at once. A reply waits up to 60 s for a frozen or disconnected computer, and the command then fails.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.components.calls.Call]
        pins:
          - tests/driver/test_computers.py::test_a_reply_needs_its_route
        set: 'timing: call_timeout'
      - id: killed-service-processes
        statement: 'When the Cluster service is killed, the processes of the node''s resources also end.'
        source: ['fact 81']
        strength: assumed
        code: [failsim.driver.handlers.nodes.stop_service]
        pins:
          - scenarios/killed-service.yaml
        fixed: 'the Resource Monitor''s behavior in this case is based only on general knowledge'
      - id: evicted-node
        statement: 'An evicted node is removed from every owner list, and its Cluster service does not start again.'
        source: ['MS-CMRP 3.1.4.1.72', 'MSDN clusnode-evict']
        strength: documented
        code: [failsim.cluster.reconfiguration.EvictNode]
        pins:
          - tests/driver/test_setup.py::test_an_evicted_node_does_not_come_back
      - id: evict-down-only
        statement: 'Before Windows Server 2008, a node can be evicted only while it is down.'
        source: ['fact 125', 'SEC 4000-5999']
        strength: documented
        code: [failsim.cluster.reconfiguration.EvictNode]
        pins:
          - tests/laws/test_membership.py::test_an_evicted_node_is_out_of_every_view
      - id: evict-running
        statement: 'In Windows Server 2008 and later, a running node can be evicted, unless it is the last active member. It leaves the cluster gracefully.'
        source: ['fact 165', 'MS-CMRP 3.1.4.2.72']
        strength: SHOULD
        code: [failsim.driver.handlers.cluster_changes.finish_config_change]
        pins:
          - tests/cluster/test_as_documented.py::test_evicting_a_running_node_moves_its_group
          - tests/cluster/test_as_documented.py::test_the_last_active_member_cannot_be_evicted
      - id: stop-below-quorum
        statement: 'Stop-ClusterNode fails if the remaining nodes would lose quorum.'
        source: ['fact 163']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._costs_quorum]
        pins:
          - tests/cluster/test_as_documented.py::test_stopping_a_node_needed_for_quorum_is_refused
      - id: stop-below-quorum-before-2016
        statement: 'Stop-ClusterNode also protects quorum before Windows Server 2016, and its error is ERROR_INVALID_STATE. The last running node can be stopped.'
        source: ['fact 163']
        strength: assumed
        code: [failsim.driver.execution.cluster_commands._costs_quorum]
        pins:
          - tests/cluster/test_as_documented.py::test_stopping_a_node_needed_for_quorum_is_refused
        set: 'quorum: dynamic'
      - id: equal-views
        statement: 'At most one set of cluster members is active at a time, provided that the quorum disk behaves as documented.'
        source: ['fact 76', 'fact 87']
        strength: documented
        code: [failsim.cluster.state.ClusterState.active_views]
        pins:
          - tests/laws/test_membership.py::test_one_partition_survives_and_the_cluster_recovers
          - tests/laws/test_saves.py::test_a_resource_runs_on_its_owner_and_on_one_node_at_a_time
      - id: own-clock
        statement: 'Each node has a separate event log that keeps the latest 1,000 entries. Time stamps come from the node''s clock, which can be wrong.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.clocks.NodeClock.shows, failsim.driver.core.world.World.log_event]
        pins:
          - tests/driver/test_clocks.py::test_log_entry_uses_its_nodes_clock
          - tests/driver/test_clocks.py::test_clock_skew_reverses_the_order_of_merged_logs
          - scenarios/two-event-logs.yaml
        set: 'scenario: clocks'
      - id: counted-by-own-clock
        statement: 'Heartbeats, reservation renewals, health checks, retries, the arbitration wait, registry flushes, and policy periods are timed by the node''s clock. Boots, saves, and process starts are not.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.clocks.LOCAL_CLOCK_TIMERS, failsim.driver.core.world.World.to_true_time]
        pins:
          - tests/driver/test_clocks.py::test_a_fast_clock_polls_too_often
          - tests/driver/test_clocks.py::test_skipping_heartbeats_preserves_history_with_clock_drift
        set: 'scenario: clocks'
      - id: failback-window-by-owner
        statement: 'A failback window uses the clock of the group''s owner node.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.effects.AwaitHour]
        pins:
          - tests/driver/test_clocks.py::test_a_failback_window_opens_by_the_owners_clock
        set: 'scenario: clocks'
  - title: Votes and witnesses (wsfc)
    clauses:
      - id: profile-numbers
        statement: 'Each profile has separate default timers and thresholds, and a Windows Server version overrides those that changed in it.'
        source: ['fact 66', 'fact 67', 'fact 75', 'MSDN clusters-samesubnetthreshold']
        strength: documented
        code: [failsim.cluster.profiles.nt4.NT4, failsim.cluster.profiles.wsfc.WSFC, failsim.cluster.profile.timing]
        pins:
          - tests/quality/test_profiles.py::test_every_number_has_a_source
          - tests/quality/test_profiles.py::test_missed_heartbeat_threshold_per_release
          - tests/quality/test_profiles.py::test_a_restart_is_delayed_from_2012_on
          - tests/quality/test_profiles.py::test_a_group_fails_over_to_every_other_node_once
      - id: votes-majority
        statement: 'Nodes that can communicate with each other can keep running, or form a cluster, if they have more than half of all votes.'
        source: ['fact 171', 'page Set-ClusterQuorum (FailoverClusters module)', 'page markou.me 2016-04']
        strength: documented
        code: [failsim.cluster.votes.VoteAssignment.suffice]
        pins:
          - tests/cluster/test_survival.py::test_failure_tolerance_matches_the_documented_table
          - tests/laws/test_votes.py::test_half_of_the_votes_is_not_enough
          - tests/laws/test_votes.py::test_at_most_one_side_has_quorum
      - id: votes-models
        statement: 'Every node has a vote, and so does a disk witness or file share witness. In the disk-only model, only the disk counts.'
        source: ['page Set-ClusterQuorum (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.votes.configured_votes, failsim.cluster.votes.Model]
        pins:
          - tests/laws/test_votes.py::test_half_of_the_votes_is_not_enough
      - id: votes-usual-model
        statement: 'By default, a cluster with an even number of nodes has a witness.'
        source: ['page markou.me 2016-04']
        strength: assumed
        code: [failsim.cluster.plan.ClusterPlan.quorum]
        pins:
          - tests/quality/test_profiles.py::test_even_node_count_gets_a_witness_by_default
        set: 'quorum: model'
      - id: votes-weight
        statement: 'A node with NodeWeight 0 has no vote and is never assigned one.'
        source: ['MSDN nodes-nodeweight', 'page windowsitpro 2013-06-17']
        strength: documented
        code: [failsim.cluster.votes.configured_votes, failsim.cluster.votes.adjust_votes]
        pins:
          - tests/laws/test_votes.py::test_a_node_without_weight_is_never_given_a_vote
      - id: votes-dynamic
        statement: 'Dynamic quorum removes the votes of nodes that leave the cluster, and gives them back when the nodes rejoin.'
        source: ['MSDN clusters-dynamicquorum', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.votes.adjust_votes]
        pins:
          - tests/laws/test_votes.py::test_without_a_witness_the_last_man_stands
          - tests/laws/test_votes.py::test_rejoining_node_regains_its_vote
          - tests/quality/test_profiles.py::test_dynamic_quorum_came_with_2012_and_its_witness_with_2012_r2
      - id: votes-dynamic-witness
        statement: 'In Windows Server 2012 R2 and later, the witness has a vote only if the number of voting nodes is even.'
        source: ['MSDN witnessdynamicweight', 'page askcore 2016-03-21, Behavior of Dynamic Witness']
        strength: documented
        code: [failsim.cluster.votes.adjust_votes]
        pins:
          - tests/laws/test_votes.py::test_four_nodes_and_a_witness_run_down_to_one_node_and_the_witness
      - id: votes-never-below-three
        statement: 'In a cluster with a witness, the votes are never reduced below three. The last node stops if it loses the witness.'
        source: ['page askcore 2016-03-21, Behavior of Dynamic Witness']
        strength: documented
        code: [failsim.cluster.votes.adjust_votes, failsim.cluster.votes.FEWEST_WITH_WITNESS]
        pins:
          - tests/laws/test_votes.py::test_four_nodes_and_a_witness_run_down_to_one_node_and_the_witness
          - tests/laws/test_votes.py::test_a_last_node_that_loses_its_witness_has_no_quorum
      - id: votes-tie-breaker
        statement: 'If the number of votes is even and no witness makes it odd, one node gives up its vote.'
        source: ['page dizdarevic.ba 2013-10', 'page dbi-services, minimal configurations II']
        strength: observed
        code: [failsim.cluster.votes.adjust_votes]
        pins:
          - tests/laws/test_votes.py::test_of_two_nodes_without_a_witness_only_one_may_fail
          - tests/laws/test_votes.py::test_lower_quorum_priority_node_loses_its_vote_first
      - id: votes-who-gives-up
        statement: 'Unless a node is configured to give up its vote, one is chosen at random. A run without a seed chooses the node with the lowest ID.'
        source: ['page dizdarevic.ba 2013-10', 'page technet440.rssing.com article3122']
        strength: observed
        code: [failsim.cluster.votes.VoteAssignment.without, failsim.driver.core.world.World.with_vote_removed]
        pins:
          - tests/explore/test_vote_reduction.py::test_proof_holds_for_any_node_without_a_vote
          - tests/laws/test_votes.py::test_without_a_witness_the_last_man_stands
      - id: votes-drawn-once
        statement: 'The node that gives up its vote is not chosen again until the membership or the settings change.'
        source: ['page dizdarevic.ba 2013-10']
        strength: assumed
        code: [failsim.cluster.votes.adjust_votes]
        pins:
          - tests/laws/test_votes.py::test_votes_are_stable_while_membership_is_unchanged
        set: 'quorum: lower_priority'
      - id: votes-newest
        statement: 'Nodes use the latest vote assignment known to any of them or to their witness. Nodes with an outdated assignment cannot form the cluster.'
        source: ['fact 44', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.votes.newest_votes]
        pins:
          - tests/laws/test_votes.py::test_at_most_one_side_has_quorum
          - tests/laws/test_votes.py::test_surviving_quorum_overlaps_the_last_agreement
      - id: persistent-reservation
        statement: 'A node owns a disk witness through a persistent reservation. If the node fails, the reservation remains until another node preempts it.'
        source: ['fact 82', 'page electricmonk.org.uk 2012-11-15']
        strength: documented
        code: [failsim.cluster.reservation.preempt]
        pins:
          - tests/laws/test_reservation.py::test_a_reservation_outlives_its_holder
          - tests/laws/test_reservation.py::test_a_disk_has_one_holder_which_is_registered
      - id: persistent-reservation-defended
        statement: 'The owner of a disk witness removes challengers every 3 s. A challenger that is not removed within 7 s preempts the reservation.'
        source: ['fact 78', 'fact 260', 'MSDN storage-pools-arbitrate']
        strength: assumed
        code: [failsim.cluster.reservation.defend, failsim.cluster.reservation.preempt]
        pins:
          - tests/laws/test_reservation.py::test_a_challenger_wins_only_what_is_not_defended
          - tests/laws/test_reservation.py::test_one_that_was_preempted_cannot_come_back_by_itself
        set: 'timing: reservation_renewal'
      - id: wsfc-regroup
        statement: 'After a regroup, a set of nodes keeps running if it has a majority of the votes. Otherwise, it stops with event 1177.'
        source: ['fact 44', 'page Set-ClusterQuorum (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.majority.quorum_status, failsim.cluster.membership.GoOn.withdraw]
        pins:
          - scenarios/minority-gives-way.yaml
          - tests/cluster/test_generations.py::test_a_half_without_a_witness_is_none
      - id: wsfc-waits-to-form
        statement: 'A node that starts without quorum waits for other nodes to join it.'
        source: ['page Start-ClusterNode (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.quorum.MayStart, failsim.cluster.state.ClusterState.gathered]
        pins:
          - scenarios/share-gone.yaml
          - tests/quality/test_planted_votes.py::test_planted_mistake_is_caught_by_its_listed_checks
      - id: wsfc-restarts
        statement: 'A Cluster service that stopped for lack of quorum starts again and rejoins when it can.'
        source: ['fact 204']
        strength: documented
        code: [failsim.cluster.node.RestartService]
        pins:
          - tests/cluster/test_forced_quorum.py::test_a_minority_rejoins_when_the_network_is_back
      - id: service-start-type
        statement: 'A disabled Cluster service does not start. A manual one does not start at boot.'
        source: ['fact 256']
        strength: documented
        code: [failsim.driver.handlers.failed_starts.refuse_start]
        pins:
          - tests/cluster/test_failed_starts.py::test_only_an_automatic_service_starts_at_boot
      - id: wsfc-failed-join
        statement: 'A node that cannot reach every member logs event 1652 or 1653, and joins after the repair.'
        source: ['fact 257']
        strength: documented
        code: [failsim.driver.handlers.failed_starts.log_failed_join]
        pins:
          - tests/cluster/test_failed_starts.py::test_a_node_that_is_cut_off_stays_joining_until_the_repair
      - id: join-timeout
        statement: 'A step or command stops waiting for a node that cannot join after 3 minutes.'
        source: ['fact 257', 'our default']
        strength: assumed
        code: [failsim.driver.handlers.failed_starts.JoinStalls]
        pins:
          - tests/cluster/test_failed_starts.py::test_a_longer_timeout_keeps_the_step_waiting
        set: 'timing: join_timeout'
      - id: wsfc-restarts-at-once
        statement: 'A Cluster service that lost quorum restarts as soon as the node can join or form a cluster.'
        source: ['fact 204', 'our default']
        strength: assumed
        code: [failsim.cluster.quorum.MayRestart]
        pins:
          - tests/cluster/test_forced_quorum.py::test_the_cluster_forms_again_when_a_majority_is_back
        set: 'timing: service_start'
      - id: forced-quorum
        statement: 'A forced node has quorum until the members have a majority, and its copy of the cluster database becomes authoritative.'
        source: ['fact 173', 'fact 203']
        strength: documented
        code: [failsim.cluster.majority.quorum_status, failsim.cluster.effects.Prevail]
        pins:
          - tests/cluster/test_forced_quorum.py::test_changes_that_the_forced_node_missed_are_lost
          - tests/cluster/test_forced_quorum.py::test_forced_mode_ends_with_a_majority
          - tests/cluster/test_forced_quorum.py::test_prevent_quorum_avoids_a_second_cluster
      - id: forced-votes
        statement: 'Votes can be changed while quorum is forced, although the members have no majority.'
        source: ['fact 203']
        strength: documented
        code: [failsim.cluster.reconfiguration._with_quorum]
        pins:
          - tests/cluster/test_failure_handling.py::test_votes_can_be_changed_after_forced_quorum
      - id: forced-checkpoints
        statement: 'Forced quorum also reverts each checkpoint to the one that the forced node last received.'
        source: ['fact 203', 'our default']
        strength: assumed
        code: [failsim.driver.core.world.World.note_image_change]
        pins:
          - tests/cluster/test_forced_quorum.py::test_the_assumption_about_checkpoints_can_be_changed
        set: 'quorum: force_reverts_checkpoints'
      - id: wsfc-leaving
        statement: 'A node that leaves gracefully gives up its vote, so the remaining nodes keep a majority.'
        source: ['page dbi-services, minimal configurations II']
        strength: observed
        code: [failsim.cluster.node.LeaveCluster, failsim.cluster.effects.AgreeOnVotes]
        pins:
          - tests/cluster/test_generations.py::test_a_node_that_leaves_in_order_hands_its_vote_over
          - tests/laws/test_votes.py::test_graceful_shutdown_transfers_the_vote
      - id: wsfc-runs-down
        statement: 'If nodes fail one at a time, the cluster keeps running down to the last node.'
        source: ['MSDN clusters-dynamicquorum', 'page exchange2k13.blogspot.com 2013-06-19']
        strength: documented
        code: [failsim.cluster.transitions.with_votes]
        pins:
          - scenarios/node-by-node.yaml
          - tests/cluster/test_generations.py::test_fixed_votes_lose_quorum_when_three_of_five_nodes_fail
      - id: wsfc-the-one-vote
        statement: 'In a two-node cluster without a witness, the node without a vote stops when the other node fails.'
        source: ['page dbi-services, minimal configurations II']
        strength: observed
        code: [failsim.cluster.votes.adjust_votes]
        pins:
          - scenarios/the-one-vote.yaml
      - id: wsfc-witness-held
        statement: 'In an even split, the half that owns the witness keeps running, unless the node that owns the witness is frozen.'
        source: ['page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7', 'fact 78']
        strength: documented
        code: [failsim.cluster.quorum.challenge, failsim.cluster.state.ClusterState.holds_witness]
        pins:
          - tests/cluster/test_generations.py::test_the_half_that_holds_the_witness_goes_on
      - id: site-witness
        statement: 'A witness in a site goes offline when the site crashes, and stays on its side of a partition. Every node reaches a witness that is in no site.'
        source: ['our default']
        strength: assumed
        code: [failsim.scenario.loading.sites.load_sides, failsim.cluster.state.ClusterState.is_cut_from_witness]
        pins:
          - tests/scenario/test_sites_and_repeats.py::test_the_witness_shares_the_fate_of_its_site
          - tests/scenario/test_sites_and_repeats.py::test_a_site_returns_with_its_witness
        set: 'scenario: sites'
      - id: unplugged-disk-owner
        statement: 'One of two nodes keeps the cluster without any network, if it owns the disk witness.'
        source: ['fact 273']
        strength: assumed
        code: [failsim.cluster.components.interfaces.list_lost_links]
        pins:
          - tests/cluster/test_routes.py::test_the_roles_of_an_unplugged_node_are_down_at_once
        set: 'scenario: quorum'
      - id: cut-off-failover-waits
        statement: 'A failover waits, and does not count, while the owner is cut off from every member that could take the role.'
        source: ['fact 273']
        strength: assumed
        code: [failsim.cluster.resource.MayDecideFailover]
        pins:
          - tests/cluster/test_cut_off_owner.py::test_a_cut_off_owner_uses_up_no_failovers
        set: 'scenario: networks'
      - id: unreachable-target
        statement: 'A failover skips a node that the owner cannot reach.'
        source: ['fact 275']
        strength: assumed
        code: [failsim.cluster.placement.candidates]
        pins:
          - tests/cluster/test_cut_off_owner.py::test_a_failover_skips_a_node_that_the_owner_cannot_reach
        set: 'scenario: networks'
      - id: routed-heartbeats
        statement: 'Heartbeats between subnets are routed between mixed networks, and between internal ones only if there is no other link. A route needs both networks and both adapters.'
        source: ['fact 272']
        strength: assumed
        code: [failsim.cluster.network.list_routes]
        pins:
          - tests/cluster/test_routes.py::test_a_route_needs_both_networks_and_adapters
        set: 'scenario: networks'
      - id: address-fails-with-adapter
        statement: 'An IP address fails with its adapter. So does that of the only node in a site, if only other networks still lead to the other sites.'
        source: ['fact 231']
        strength: documented
        code: [failsim.cluster.components.blockers.find_blocker, failsim.cluster.components.interfaces.has_lost_routes]
        pins:
          - tests/cluster/test_networks.py::test_an_address_fails_with_its_own_network
          - tests/cluster/test_networks.py::test_a_lone_node_that_reaches_no_other_site_fails_its_addresses
      - id: storage-networks
        statement: 'A node reaches iSCSI or SMB storage over any one of its networks, and switches paths at once.'
        source: ['fact 232']
        strength: assumed
        code: [failsim.cluster.components.interfaces.has_lost_paths]
        pins:
          - tests/cluster/test_storage_paths.py::test_a_node_needs_one_path
        set: 'scenario: storage'
      - id: redirected-io
        statement: 'A node without a path to a Cluster Shared Volume redirects its I/O through the owner, and ownership moves to a member that has a path.'
        source: ['fact 246', 'fact 247']
        strength: documented
        code: [failsim.cluster.components.blockers.find_volume_owner]
        pins:
          - tests/cluster/test_storage_volumes.py::test_redirection_needs_a_connected_member_with_a_path
      - id: volume-users
        statement: 'A virtual machine or Scale-Out File Server whose role has no disk is on a Cluster Shared Volume, also in a pool.'
        source: ['fact 249']
        strength: assumed
        code: [failsim.cluster.components.volumes.find_volume_users]
        pins:
          - tests/cluster/test_storage_volumes.py::test_what_is_on_a_volume
        set: 'scenario: storage'
      - id: volume-served
        statement: 'A volume serves its roles while it is Online, or while a cluster with quorum restarts or moves it. A role waits for a volume that is starting.'
        source: ['fact 247']
        strength: assumed
        code: [failsim.cluster.components.volumes.is_served]
        pins:
          - tests/cluster/test_storage_volumes.py::test_after_a_power_loss_a_machine_waits_for_its_volume
        set: 'scenario: storage'
      - id: volume-stalled
        statement: 'After a failure of a volume or its owner, its roles wait until it is Online again. That is downtime, but a planned move is not.'
        source: ['fact 247']
        strength: assumed
        code: [failsim.cluster.components.volumes.is_stalled_for]
        pins:
          - tests/cluster/test_storage_volumes.py::test_a_machine_is_paused_until_its_volume_has_a_new_owner
        set: 'scenario: storage'
      - id: vm-manual-start
        statement: 'On Server 2025, a virtual machine can need a manual start after 30 minutes without its volume.'
        source: ['fact 277']
        strength: documented
        code: [failsim.driver.handlers.virtual_machines._may_need_manual_start]
        pins:
          - tests/cluster/test_storage_volumes.py::test_on_server_2025_a_long_loss_can_need_a_manual_start
      - id: isolated-volume
        statement: 'A virtual machine on a Cluster Shared Volume pauses while its node is isolated.'
        source: ['fact 248']
        strength: observed
        code: [failsim.cluster.components.volumes.is_isolated]
        pins:
          - tests/cluster/test_storage_volumes.py::test_an_isolated_node_pauses_its_machines
      - id: vm-critical-pause
        statement: 'From Server 2016 on, a virtual machine pauses without storage, and is turned off after 30 minutes.'
        source: ['fact 233']
        strength: documented
        code: [failsim.cluster.components.critical_pause.find_pause_limits]
        pins:
          - tests/cluster/test_storage_paths.py::test_each_pause_ends_after_the_timeout
      - id: vm-drain
        statement: 'From Server 2012 on, a drain live-migrates virtual machines of High and Medium priority.'
        source: ['fact 241']
        strength: documented
        code: [failsim.cluster.migration.prefers_live]
        pins:
          - tests/cluster/test_live_migration.py::test_a_drain_migrates_as_the_priority_allows
      - id: vm-move-type
        statement: 'From Server 2012 R2 on, that includes Low priority. DefaultMoveType overrides the priority, and a failback moves a machine as a drain does.'
        source: ['fact 241', 'fact 243']
        strength: assumed
        code: [failsim.cluster.group.plan_move]
        pins:
          - tests/cluster/test_live_migration.py::test_settings_select_the_kind_of_move
          - tests/cluster/test_live_migration.py::test_a_failback_is_live
        set: 'scenario: defaults'
      - id: vm-drain-on-shutdown
        statement: 'From Server 2012 R2 on, a shutdown live-migrates virtual machines, but a stop of the Cluster service does not. Other roles move first even if DrainOnShutdown is 0.'
        source: ['fact 242']
        strength: assumed
        code: [failsim.cluster.migration.cuts_migrations_short]
        pins:
          - tests/cluster/test_live_migration.py::test_only_a_shutdown_that_drains_waits_for_migrations
        set: 'scenario: properties'
      - id: vm-migration-command
        statement: 'Move-ClusterVirtualMachineRole live-migrates a virtual machine, and Move-ClusterGroup stops it.'
        source: ['fact 243']
        strength: documented
        code: [failsim.cluster.group.LiveMigration]
        pins:
          - tests/cluster/test_live_migration.py::test_commands
      - id: vm-migration-time
        statement: 'A live migration takes 10 s, or 90 s at the slow end, without downtime. Any fault of its target or path fails it, and the machine stays on its source unless it has to leave.'
        source: ['fact 240', 'fact 245', 'fact 269']
        strength: assumed
        code: [failsim.cluster.group.LiveMigration]
        pins:
          - tests/cluster/test_live_migration.py::test_a_failed_migration_leaves_the_machine_on_its_source
          - tests/cluster/test_live_migration.py::test_a_machine_that_cannot_stay_is_stopped_and_moved
        set: 'timing: live_migration'
      - id: vm-migration-queue
        statement: 'At the slow end, a host takes part in two live migrations at a time on Server 2012 to 2019, and otherwise in one. From Server 2022 on, MaximumParallelMigrations sets that limit. They do not slow each other.'
        source: ['fact 270']
        strength: assumed
        code: [failsim.cluster.group.LeavesQueue]
        pins:
          - tests/cluster/test_migration_queue.py::test_migrations_wait_for_both_hosts
        set: 'scenario: defaults'
      - id: vm-protected-network
        statement: 'From Server 2012 R2 on, a disconnected virtual machine is live-migrated to a connected node.'
        source: ['fact 235', 'fact 244']
        strength: documented
        code: [failsim.cluster.group.LeaveDisconnectedHost]
        pins:
          - tests/cluster/test_live_migration.py::test_a_disconnected_machine_waits_for_a_connected_host
      - id: vm-network-check
        statement: 'The cluster notices a disconnected virtual machine after a minute.'
        source: ['fact 244']
        strength: assumed
        code: [failsim.cluster.group.LeaveDisconnectedHost]
        pins:
          - tests/cluster/test_live_migration.py::test_a_protected_network_moves_the_machine
        set: 'timing: protected_network'
      - id: pool-and-vm-notes
        statement: 'A pool does not support a disk witness. Results only warn of it.'
        source: ['fact 234']
        strength: documented
        code: [failsim.scenario.notes.list_notes]
        pins:
          - tests/cluster/test_storage_paths.py::test_a_pool_with_a_disk_witness_gets_a_warning
          - tests/cluster/test_storage_paths.py::test_notes
      - id: client-networks
        statement: 'A file share or cloud witness is reached through any client or mixed network. An address whose network is unknown fails with each of them.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.components.interfaces.list_lost_links, failsim.cluster.plan.ClusterPlan.address_networks]
        pins:
          - tests/cluster/test_networks.py::test_a_private_network_does_not_lead_to_the_witness
          - tests/cluster/test_networks.py::test_an_address_without_a_known_network_fails_with_each
        set: 'scenario: networks'
      - id: cloud-witness
        statement: 'A cloud witness votes like a file share witness.'
        source: ['fact 213', 'fact 172']
        strength: documented
        code: [failsim.cluster.votes.Model]
        pins:
          - tests/cluster/test_placement.py::test_a_cloud_witness_lets_half_of_the_nodes_continue
      - id: cross-site-heartbeats
        statement: 'Between sites, 20 heartbeats may be missed.'
        source: ['fact 215', 'fact 168']
        strength: assumed
        code: [failsim.cluster.properties.heartbeat_threshold]
        pins:
          - tests/cluster/test_placement.py::test_heartbeats_between_sites_have_their_own_threshold
        set: 'scenario: properties'
      - id: cross-site-delay
        statement: 'With a longer delay between sites or subnets, a silent node is missed up to one such delay before its threshold has elapsed.'
        source: ['fact 75', 'fact 215']
        strength: documented
        code: [failsim.cluster.properties.earliest_thresholds]
        pins:
          - tests/cluster/test_heartbeat_delays.py::test_a_stall_is_noticed_from_one_delay_before_the_threshold
      - id: storage-loss
        statement: 'Resources and the witness fail with their storage, which fails with its site. A witness share fails with the node that serves it.'
        source: ['fact 224']
        strength: assumed
        code: [failsim.cluster.state.ClusterState.reaches_storage]
        pins:
          - tests/cluster/test_storage.py::test_storage_fails_and_returns_with_its_site
          - tests/cluster/test_storage.py::test_a_witness_share_fails_with_the_node_that_serves_it
        set: 'scenario: storage'
      - id: pool-quorum
        statement: 'A pool is offline if more than half of its nodes, or more than two, are missing.'
        source: ['fact 225']
        strength: assumed
        code: [failsim.cluster.components.storage.find_storage_blocker]
        pins:
          - tests/cluster/test_storage.py::test_pool_quorum_is_static
        set: 'scenario: storage'
      - id: pool-waits
        statement: 'While a pool needs a member that is frozen or cut off, its resources are paused but do not fail.'
        source: ['fact 225']
        strength: assumed
        code: [failsim.cluster.components.blockers.find_io_wait]
        pins:
          - tests/cluster/test_storage.py::test_a_pool_waits_for_a_silent_member_that_it_needs_without_failing
        set: 'scenario: storage'
      - id: copies-fall-behind
        statement: 'A replica, synchronous storage copy or pool member that has missed writes serves no role until it has caught up or is forced. Its source waits 10 s for it, and needs quorum.'
        source: ['fact 236', 'fact 237']
        strength: assumed
        code: [failsim.driver.core.copies.track_copies]
        pins:
          - tests/cluster/test_stale_copies.py::test_a_copy_takes_over_only_if_it_is_current
        set: 'timing: replica_synchronization'
      - id: asynchronous-storage
        statement: 'An asynchronous copy takes over only when a command starts or moves its role.'
        source: ['fact 226']
        strength: assumed
        code: [failsim.cluster.components.storage.with_source_at]
        pins:
          - tests/cluster/test_storage.py::test_a_command_switches_to_an_asynchronous_copy
        set: 'scenario: storage'
      - id: site-placement
        statement: 'A role goes to its preferred site, or else stays in its site, or else goes to the preferred site of the cluster. Anti-affinity and preferred owners count first. A role leaves a site once it has failed on every node there.'
        source: ['fact 214', 'fact 216']
        strength: assumed
        code: [failsim.cluster.state.ClusterState.candidates, failsim.cluster.group.start_cold]
        pins:
          - tests/cluster/test_placement.py::test_the_site_that_takes_a_role
          - tests/cluster/test_site_outages.py::test_a_role_leaves_a_site_after_failing_on_every_node
          - tests/cluster/test_placement.py::test_a_cold_start_uses_the_preferred_site
        set: 'scenario: site_aware'
      - id: preferred-site-votes
        statement: 'A node outside the preferred site gives up its vote first.'
        source: ['fact 216']
        strength: assumed
        code: [failsim.cluster.votes.adjust_votes]
        pins:
          - tests/cluster/test_placement.py::test_the_preferred_site_wins_an_even_split
        set: 'quorum: lower_priority'
      - id: anti-affinity
        statement: 'Roles with a common anti-affinity class share a node only as a last resort, or never if that is enforced.'
        source: ['fact 217', 'fact 155']
        strength: documented
        code: [failsim.cluster.state.ClusterState.rivals_on]
        pins:
          - tests/cluster/test_placement.py::test_anti_affinity_avoids_a_node_while_there_is_another
      - id: role-priority
        statement: 'Roles are placed in order of priority, and then in listed order; check varies the order of anti-affined roles that have lost their nodes. A role with priority 0 stays offline after a failover or a cluster start.'
        source: ['fact 218']
        strength: assumed
        code: [failsim.cluster.properties.by_priority, failsim.cluster.effects.forgo_auto_start]
        pins:
          - tests/cluster/test_placement.py::test_the_higher_priority_gets_the_last_node
          - tests/cluster/test_placement.py::test_no_auto_start_needs_a_command_after_a_failure
        set: 'scenario: properties'
      - id: wsfc-witness-fails
        statement: 'A failed witness logs event 1069, loses its vote while the other votes form a majority, and is retried after 15 minutes.'
        source: ['MSDN witnessrestartinterval', 'page askcore 2016-03-21, Behavior of Dynamic Witness']
        strength: documented
        code: [failsim.cluster.membership.WatchWitness]
        pins:
          - scenarios/share-gone.yaml
          - tests/cluster/test_generations.py::test_a_last_node_that_loses_its_share_stops
          - tests/cluster/test_generations.py::test_failed_witness_votes_again_after_15_minutes
      - id: wsfc-witness-moves
        statement: 'A witness that only its owner node cannot reach fails over to another node, and keeps its vote.'
        source: ['fact 221']
        strength: observed
        code: [failsim.cluster.membership.FailOverWitness]
        pins:
          - tests/cluster/test_witness_links.py::test_a_witness_that_fails_on_its_owners_path_moves
      - id: wsfc-witness-waits
        statement: 'A failed witness has no vote until it is retried or started, even if it responds again and quorum needs it. Nodes that form a cluster start it, and so does a member that takes it from an owner without a path to it.'
        source: ['fact 221']
        strength: assumed
        code: [failsim.cluster.majority.quorum_status]
        pins:
          - tests/cluster/test_generations.py::test_a_repaired_witness_has_no_vote_before_its_retry
          - tests/reference/test_witness.py::test_the_witness_votes_only_while_it_is_online
          - tests/cluster/test_forced_quorum.py::test_a_member_uses_the_witness_against_a_forced_node_only_after_a_restart
          - tests/cluster/test_forced_quorum.py::test_an_early_retry_of_the_witness_ends_forced_quorum_before_a_partition
        set: 'timing: witness_restart'
      - id: wsfc-witness-resource
        statement: 'The witness is a resource of the core group. It is Failed from when its owner notices its loss until its retry, and has no vote while it is Failed or Offline.'
        source: ['fact 221']
        strength: documented
        code: [failsim.cluster.witness.show_witness]
        pins:
          - tests/laws/test_witness_state.py::test_a_script_and_an_expectation_agree
          - tests/cluster/test_generated_witness.py::test_it_votes_only_while_it_is_online
      - id: wsfc-witness-polled
        statement: 'The owner of the core group detects an unresponsive witness within 5 s.'
        source: ['fact 63']
        strength: assumed
        code: [failsim.cluster.membership.WatchWitness]
        pins:
          - scenarios/share-gone.yaml
        set: 'timing: witness_check'
      - id: wsfc-witness-needed
        statement: 'A witness that the members need goes only to a node that reaches it. No node outside the cluster can take it until its owner has noticed the loss and stopped.'
        source: ['fact 221']
        strength: assumed
        code: [failsim.cluster.quorum.is_witness_locked, failsim.cluster.state.ClusterState.list_possible_holders]
        pins:
          - tests/cluster/test_witness_links.py::test_a_new_cluster_gives_the_witness_to_a_node_that_reaches_it
          - tests/cluster/test_witness_links.py::test_a_rival_forms_only_after_the_owner_has_noticed_its_lost_witness
        set: 'timing: witness_check'
      - id: wsfc-quarantine
        statement: 'In Windows Server 2016 and later, a node that leaves unexpectedly three times within an hour is quarantined and cannot join for 7200 s.'
        source: ['fact 169']
        strength: documented
        code: [failsim.cluster.quarantine.count_departures, failsim.cluster.conditions.MayJoin]
        pins:
          - tests/cluster/test_quarantine.py::test_third_failure_in_an_hour_quarantines_a_node_for_two_hours
          - tests/cluster/test_quarantine.py::test_node_below_the_threshold_rejoins_immediately
          - tests/cluster/test_quarantine.py::test_graceful_shutdown_does_not_count_toward_quarantine
      - id: wsfc-quarantine-cleared
        statement: 'Start-ClusterNode -ClearQuarantine lets a node join before its quarantine ends.'
        source: ['fact 169']
        strength: documented
        code: [failsim.commands.requests.OnNode, failsim.cluster.quarantine.EndQuarantine]
        pins:
          - tests/cluster/test_quarantine.py::test_quarantine_can_be_cleared
          - tests/cluster/test_quarantine.py::test_starting_a_node_does_not_clear_quarantine
      - id: wsfc-quarantine-share
        statement: 'At most a quarter of the nodes can be quarantined at a time, or one node in a cluster with fewer than four.'
        source: ['fact 169', 'page urtech.ca 2018-03']
        strength: documented
        code: [failsim.cluster.quarantine.count_free_places]
        pins:
          - tests/cluster/test_quarantine.py::test_at_most_a_quarter_of_nodes_are_quarantined
      - id: wsfc-quarantine-by-members
        statement: 'Quarantine prevents a node from joining a running cluster. If no members remain, the node can form a cluster with other nodes.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.conditions.MayJoin]
        pins:
          - tests/cluster/test_quarantine.py::test_quarantined_node_can_form_a_cluster_when_no_member_is_left
        set: 'timing: quarantine_duration'
      - id: wsfc-witness-refused
        statement: 'If the witness is owned by a cluster that a node cannot reach, that node does not form a cluster. It logs event 1573 and stays Joining.'
        source: ['TechNet cc773517', 'fact 257']
        strength: documented
        code: [failsim.cluster.quorum.is_witness_taken]
        pins:
          - tests/cluster/test_generations.py::test_a_node_that_is_refused_the_witness_does_not_form_a_second_cluster
      - id: wsfc-disk-tells
        statement: 'With a disk witness, a node that missed changes forms the cluster from the witness''s copy of the cluster database.'
        source: ['fact 30', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.majority.quorum_status]
        pins:
          - tests/cluster/test_generations.py::test_returning_node_forms_cluster_from_disk_witness_database
          - tests/driver/test_fault_aftermath.py::test_disk_witness_supplies_a_missed_change
      - id: wsfc-disk-only
        statement: 'In the disk-only quorum model, one node is enough to run the cluster, and the cluster stops if the disk fails.'
        source: ['page Set-ClusterQuorum (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.votes.configured_votes, failsim.cluster.membership.WatchWitness]
        pins:
          - tests/cluster/test_generations.py::test_disk_only_quorum_needs_one_node_and_the_disk
      - id: wsfc-share-stamp
        statement: 'A file share witness stores the time of the last change, but no copy of the database. A node with an older database cannot form the cluster (event 1561).'
        source: ['fact 44', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.quorum.QuorumStatus, failsim.cluster.state.ClusterState.is_behind_share]
        pins:
          - scenarios/behind-the-share.yaml
      - id: wsfc-images
        statement: 'Checkpoints are stored with the cluster database, on every node and on a disk witness. A restore needs no other node. A save waits for the witness of a lost node, and a member that briefly misses a save receives it afterward.'
        source: ['fact 30', 'MSDN checkpointing']
        strength: assumed
        code: [failsim.cluster.generation.Images, failsim.driver.handlers.images.PERFORMERS]
        pins:
          - tests/cluster/test_generations.py::test_the_library_runs_under_both_generations
          - scenarios/node-by-node.yaml
          - tests/driver/test_fault_aftermath.py::test_restore_does_not_need_the_previous_owner
          - tests/driver/test_fault_aftermath.py::test_save_waits_for_the_witness_of_a_lost_node
          - tests/driver/test_fault_aftermath.py::test_member_catches_up_after_a_short_interruption
        fixed: 'a cluster without a shared disk has no other location that every node can reach'
      - id: wsfc-save-needs-majority
        statement: 'Changing cluster data requires a majority. A node that cannot reach a majority cannot save checkpoints or update the database.'
        source: ['fact 87', 'MSDN databasereadwritemode']
        strength: documented
        code: [failsim.cluster.quorum.in_majority, failsim.driver.handlers.images.PERFORMERS, failsim.driver.handlers.global_updates.PERFORMERS]
        pins:
          - scenarios/minority-gives-way.yaml
          - tests/laws/test_majority.py::test_only_a_majority_acts
          - tests/cluster/test_generations.py::test_a_minority_changes_nothing_that_the_cluster_keeps
      - id: wsfc-log-source
        statement: 'The Cluster service logs events under the event source name that its Windows Server version uses.'
        source: ['fact 37', 'KB 316772', 'TechNet cc773517']
        strength: documented
        code: [failsim.driver.core.world.World.log_event]
        pins:
          - tests/cluster/test_generations.py::test_event_source_name_depends_on_the_generation
      - id: wsfc-cmdlets
        statement: 'Get-ClusterQuorum, Set-ClusterQuorum, NodeWeight, DynamicWeight, DynamicQuorum, and LowerQuorumPriorityNodeID show and set the quorum votes.'
        source: ['page Set-ClusterQuorum (FailoverClusters module)', 'MSDN nodes-nodeweight', 'MSDN clusters-dynamicquorum']
        strength: documented
        code: [failsim.cluster.reconfiguration.SetQuorum, failsim.cluster.reconfiguration.SetNodeWeight, failsim.cluster.reconfiguration.SetDynamicQuorum, failsim.cluster.reconfiguration.SetLowerPriority]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
  - title: The cluster database
    clauses:
      - id: database-keys
        statement: 'The cluster database stores nodes, groups, and resources by ID, with their owners, dependencies, and properties.'
        source: ['fact 28', 'fact 117', 'KB 217147']
        strength: documented
        code: [failsim.cluster.database.database_from_plan]
        pins:
          - tests/driver/test_setup.py::test_database_matches_the_cluster_configuration
      - id: list-in-database
        statement: 'A resource''s list of checkpoints is stored in the cluster database under Resources\GUID\RegSync.'
        source: ['fact 28', 'page suhde 2009-05-26']
        strength: observed
        code: [failsim.cluster.database.checkpoint_list_key, failsim.cluster.database.listed_checkpoints]
        pins:
          - tests/driver/test_setup.py::test_database_matches_the_cluster_configuration
          - scenarios/checkpoint-added.yaml
      - id: database-follows
        statement: 'Each node has a copy of the cluster database, and an update changes the copy on every active node.'
        source: ['fact 117', 'fact 87', 'KB 217147', 'KB 224999']
        strength: documented
        code: [failsim.driver.core.databases.Databases, failsim.cluster.global_update.GlobalUpdate, failsim.judge.fates.fate_database.judge_database_write]
        pins:
          - scenarios/cluster-aware.yaml
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
      - id: locker-first
        statement: 'The locker node applies a global update first, and then all other members apply it. If the locker node fails to apply it, the sender receives the error.'
        source: ['fact 87']
        strength: documented
        code: [failsim.cluster.global_update.GlobalUpdate.spread]
        pins:
          - tests/laws/test_database.py::test_the_locker_applies_first
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
      - id: majority-acts
        statement: 'With vote-based quorum, the side of a partition that has a majority accepts commands before the regroup. It replaces an unreachable locker node without an error.'
        source: ['fact 87']
        strength: assumed
        code: [failsim.cluster.state.ClusterState.is_on_quorum_side]
        pins:
          - tests/laws/test_list_order.py::test_a_majority_acts_whichever_node_is_cut_off
        fixed: 'otherwise the result would depend on which node coordinates updates, which a scenario cannot state'
      - id: failed-member-out
        statement: 'A node that fails to apply an update after the locker node applied it is removed from the cluster membership.'
        source: ['fact 87']
        strength: documented
        code: [failsim.cluster.global_update.propagate_update]
        pins:
          - tests/cluster/test_interrupted_updates.py::test_an_update_ends_when_a_regroup_removes_the_silent_member
      - id: update-waits
        statement: 'A global update waits for a frozen or disconnected member until it answers, or a regroup removes it. A configuration change is validated again when its update ends.'
        source: ['fact 87']
        strength: assumed
        code: [failsim.cluster.global_update.propagate_update]
        pins:
          - tests/cluster/test_interrupted_updates.py::test_an_update_waits_for_a_member_that_is_briefly_silent
        fixed: 'every member must have an acknowledged update; majority writes (DatabaseReadWriteMode) are not simulated'
      - id: locker-completes
        statement: 'If the sender of an update fails, the locker node completes the update if any node has applied it. Otherwise, the update is discarded.'
        source: ['fact 87']
        strength: assumed
        code: [failsim.cluster.global_update.CompleteUpdate, failsim.driver.handlers.global_updates.handle_node_loss]
        pins:
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
        fixed: 'no other behavior keeps updates atomic'
      - id: update-length
        statement: 'The messages of a global update take no time.'
        source: ['fact 87']
        strength: assumed
        code: [failsim.cluster.global_update.propagate_update]
        pins:
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
        set: 'timing: global_update'
      - id: quorum-log
        statement: 'Updates are written to the quorum log only while a node is down.'
        source: ['fact 86', 'KB 217147']
        strength: documented
        code: [failsim.driver.handlers.global_updates._write_ahead, failsim.cluster.quorum_log.append]
        pins:
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
          - scenarios/quorum-log-saves.yaml
      - id: log-refused
        statement: 'An update that cannot be logged is rejected.'
        source: ['fact 42', 'KB 251284']
        strength: assumed
        code: [failsim.cluster.global_update.WriteAhead]
        pins:
          - tests/cluster/test_database.py::test_rejected_update_fails_its_command
        fixed: 'event 1021 says that changes may be prevented; the alternative would be to acknowledge a change without storing it'
      - id: log-size
        statement: 'When the quorum log reaches its maximum size of 64 KB, the cluster takes a database checkpoint and resets the log.'
        source: ['fact 85', 'fact 91', 'KB 225081', 'KB 257897']
        strength: documented
        code: [failsim.driver.handlers.global_updates._checkpoint_if_due, failsim.cluster.quorum_log.size]
        pins:
          - tests/laws/test_database.py::test_a_full_log_is_begun_anew
      - id: log-size-of-a-witness
        statement: 'The log on a disk witness has the same maximum size as the quorum log.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.quorum_log.size]
        pins:
          - tests/laws/test_database.py::test_a_full_log_is_begun_anew
        set: 'timing: quorum_log_size'
      - id: database-checkpoint
        statement: 'The cluster takes a database checkpoint when it forms, when a node goes down, and every 4 hours.'
        source: ['fact 85', 'KB 217147']
        strength: documented
        code: [failsim.driver.handlers.database_disk.checkpoint, failsim.driver.handlers.database_disk.TakeCheckpoints, failsim.cluster.quorum_log.take_checkpoint]
        pins:
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
      - id: form-from-log
        statement: 'The node that forms the cluster loads the database checkpoint, verifies it against the checksum in the quorum log, and replays the log.'
        source: ['fact 84', 'fact 83', 'KB 217147']
        strength: documented
        code: [failsim.cluster.quorum_log.recover, failsim.driver.handlers.joining._form, failsim.driver.handlers.cluster_changes.adopt_database]
        pins:
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
          - tests/laws/test_database.py::test_a_replay_is_the_fold_of_the_updates
          - scenarios/quorum-log-saves.yaml
      - id: outdated-start
        statement: 'The database checkpoint is used even if the local CLUSDB is newer, so the cluster can start with an outdated configuration.'
        source: ['fact 88', 'KB 216064', 'KB 217147']
        strength: documented
        code: [failsim.driver.handlers.joining._form]
        pins:
          - tests/cluster/test_database.py::test_start_from_outdated_database_is_explained
      - id: form-from-clusdb
        statement: 'If the quorum log or the database checkpoint is missing or inconsistent, the cluster is formed from the local CLUSDB, even if that is older.'
        source: ['fact 84', 'fact 43', 'KB 217147', 'KB 172951']
        strength: documented
        code: [failsim.cluster.quorum_log.RecoveryFailure, failsim.driver.handlers.joining._form]
        pins:
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
          - scenarios/stale-node-forms.yaml
      - id: reset-by-itself
        statement: 'An unusable quorum log is reset automatically, as on NT 4.0. Later versions of Windows Server require -resetquorumlog.'
        source: ['fact 89', 'fact 174', 'KB 258078', 'TechNet cc736599']
        strength: assumed
        code: [failsim.driver.handlers.joining._form]
        pins:
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
        fixed: 'the startup switches of the Cluster service are not simulated'
      - id: join-takes-the-sponsors
        statement: 'A joining node replaces its database with that of its sponsor, the active node that it joins through.'
        source: ['fact 83', 'KB 217147']
        strength: documented
        code: [failsim.driver.handlers.joining._join]
        pins:
          - tests/cluster/test_database.py::test_database_story_produces_expected_events
      - id: reg-exe-is-local
        statement: 'A reg.exe change under HKLM\Cluster affects only one node''s copy and is not replicated.'
        source: ['fact 23', 'MSDN cluster-database']
        strength: assumed
        code: [failsim.driver.core.databases.NodeDatabase, failsim.driver.execution.writes.apply_edits]
        pins:
          - tests/driver/test_clauses.py::test_reg_exe_changes_the_copy_of_one_node_alone
        fixed: 'the documentation says never to do this, and any other effects are unknown'
      - id: clusdb-at-once
        statement: 'An update is written to the node''s CLUSDB file as soon as it completes, and not before.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.handlers.global_updates.roll_back_node]
        pins:
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
        fixed: 'the timing is not documented; a delayed flush would add losses with the cause unflushed'
      - id: change-is-one-update
        statement: 'A change to the cluster configuration is a single global update, which is applied completely or not at all.'
        source: ['fact 87']
        strength: documented
        code: [failsim.driver.handlers.cluster_changes.apply_change]
        pins:
          - tests/driver/test_setup.py::test_database_matches_the_cluster_configuration
          - tests/driver/test_setup.py::test_resource_created_at_run_time_keeps_its_writes
      - id: database-needs-members
        statement: 'A database change is rejected on a node that is disconnected from the cluster.'
        source: ['fact 87']
        strength: documented
        code: [failsim.driver.execution.registry_commands.run_registry_command]
        pins:
          - tests/driver/test_clauses.py::test_database_write_fails_when_the_cluster_is_unreachable
          - scenarios/wrong-side.yaml
      - id: private-is-a-write
        statement: 'Setting a private property writes a value under HKLM\Cluster.'
        source: ['fact 61']
        strength: documented
        code: [failsim.driver.execution.registry_commands.run_registry_command, failsim.cluster.database.parameter_key]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/driver/test_setup.py::test_property_changes_take_effect_at_run_time
      - id: names-identify
        statement: 'An object that is deleted and recreated with the same name gets the same GUID.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.plan.guid]
        pins:
          - tests/driver/test_setup.py::test_resource_created_at_run_time_keeps_its_writes
        fixed: 'identical scenarios must produce identical file names'
  - title: The registry
    clauses:
      - id: type-numbers
        statement: 'Registry value types have their documented numbers. A value can also have any other type number.'
        source: ['fact 93', 'page winnt.h']
        strength: documented
        code: [failsim.registry.values.Type]
        pins:
          - tests/registry/test_values.py::test_type_names_are_reversible_in_any_case
          - tests/registry/test_values.py::test_constructors_write_the_documented_bytes
      - id: bytes-as-given
        statement: 'Value data is stored exactly as given. A string can lack its terminating null, and a multi-string cannot contain an empty string.'
        source: ['fact 94', 'KB 279158']
        strength: observed
        code: [failsim.registry.values.Value]
        pins:
          - tests/registry/test_values.py::test_irregular_data_has_no_friendly_form
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: name-limits
        statement: 'A key name can have up to 256 characters (255 are documented), and a value name up to 16,383.'
        source: ['fact 95', 'page learn.microsoft.com/windows/win32/sysinfo/registry-element-size-limits']
        strength: observed
        code: [failsim.registry.registry.Registry.create_key, failsim.registry.registry.Registry.set_value]
        pins:
          - tests/registry/test_registry.py::test_a_key_name_has_at_most_256_characters
          - tests/registry/test_registry.py::test_a_value_name_has_at_most_16383_characters
      - id: limit-is-by-component
        statement: 'The limit applies to each key name, not to the full path.'
        source: ['fact 95']
        strength: assumed
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_the_limit_is_for_each_name_not_for_the_path
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
        fixed: 'the documentation says otherwise, but real registries and Wine contradict it'
      - id: depth-limits
        statement: 'A registry tree can be up to 512 levels deep, and one call can create up to 32 levels.'
        source: ['fact 95', 'page learn.microsoft.com/windows/win32/sysinfo/registry-element-size-limits']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_create_is_limited_to_32_levels_per_call_and_512_total
      - id: data-limit
        statement: 'A value can contain up to 1 MB of data in the standard (older) hive format. Under the wsfc profile, SOFTWARE and SYSTEM have no such limit.'
        source: ['fact 95', 'page learn.microsoft.com/windows/win32/sysinfo/registry-element-size-limits']
        strength: documented
        code: [failsim.registry.registry.check_value]
        pins:
          - tests/registry/test_registry.py::test_data_has_at_most_one_megabyte
      - id: limit-errors
        statement: 'Exceeding a registry limit fails with ERROR_INVALID_PARAMETER.'
        source: ['fact 95', 'Wine two-errors']
        strength: assumed
        code: [failsim.registry.registry.Registry.create_key, failsim.registry.registry.check_value]
        pins:
          - tests/registry/test_registry.py::test_a_key_name_has_at_most_256_characters
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
        fixed: 'an error code is needed, and Wine returns this one for names'
      - id: names-ignore-case
        statement: 'Names of keys and values are not case-sensitive.'
        source: ['fact 96', 'winreg RegCreateKeyEx']
        strength: documented
        code: [failsim.registry.names.upcase]
        pins:
          - tests/registry/test_registry.py::test_queries_are_case_insensitive
          - tests/wine/test_registry_against_wine.py::test_name_case_folding_matches_wine
      - id: case-is-kept
        statement: 'A name keeps the case in which it was first written.'
        source: ['fact 96']
        strength: observed
        code: [failsim.registry.tree.NameMap]
        pins:
          - tests/registry/test_tree.py::test_a_key_keeps_the_case_in_which_it_was_first_written
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: create-all-missing
        statement: 'Creating a key creates all missing keys of its path.'
        source: ['fact 96', 'winreg RegCreateKeyEx']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_create_makes_all_missing_keys_of_a_path_once
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: no-child-of-hklm
        statement: 'A key cannot be created directly under HKEY_LOCAL_MACHINE.'
        source: ['fact 96', 'Wine create-below-the-root']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key, failsim.scenario.model.HIVES]
        pins:
          - tests/registry/test_registry.py::test_no_key_is_created_right_below_the_root
      - id: half-way-creates-nothing
        statement: 'If creating a key fails partway through its path, no keys are created.'
        source: ['Wine create-half-way']
        strength: assumed
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_create_is_limited_to_32_levels_per_call_and_512_total
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
        fixed: 'this is not documented, and in failsim a failed registry operation never changes anything'
      - id: volatile-not-saved
        statement: 'Volatile keys are not saved in a checkpoint.'
        source: ['fact 97', 'winreg RegSaveKey']
        strength: documented
        code: [failsim.registry.registry.Registry.save_key]
        pins:
          - tests/registry/test_registry.py::test_volatile_keys_are_not_saved_and_a_restore_removes_them
          - scenarios/volatile-subkey.yaml
      - id: volatile-restore
        statement: 'A restore removes volatile keys under the restored key.'
        source: ['fact 141']
        strength: assumed
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_registry.py::test_volatile_keys_are_not_saved_and_a_restore_removes_them
          - scenarios/volatile-subkey.yaml
        fixed: 'a restore replaces the subtree, and no exception is documented'
      - id: stable-below-volatile
        statement: 'Creating a nonvolatile key under a volatile key fails with error 1021.'
        source: ['fact 97', 'SEC 1000-1299']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_a_stable_key_below_a_volatile_one_is_refused
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: volatile-flag-ignored
        statement: 'The volatile flag is ignored if the key already exists.'
        source: ['fact 97', 'winreg RegCreateKeyEx']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_volatile_flag_is_ignored_for_an_existing_key
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: link-currentcontrolset
        statement: 'CurrentControlSet is a link to ControlSet001.'
        source: ['fact 98', 'KB 316772']
        strength: assumed
        code: [failsim.registry.views.physical]
        pins:
          - tests/registry/test_views.py::test_physical
        fixed: 'the control set number varies by computer, and 1 is the first'
      - id: view-32
        statement: 'For a 32-bit program, SOFTWARE is redirected to SOFTWARE\Wow6432Node, which a checkpoint of the native key does not cover.'
        source: ['fact 57', 'MS-CMRP 3.1.1.1.1.1']
        strength: assumed
        code: [failsim.registry.views.physical]
        pins:
          - tests/registry/test_views.py::test_physical
          - scenarios/other-view.yaml
        set: 'scenario: view'
      - id: shared-views
        statement: 'Some keys under SOFTWARE, such as Policies, are shared by 32-bit and 64-bit programs.'
        source: ['fact 180']
        strength: documented
        code: [failsim.registry.views.SHARED]
        pins:
          - tests/registry/test_views.py::test_keys_that_both_views_share
      - id: shared-views-before
        statement: 'Keys that are shared only in Windows Server 2008 R2 and later, such as Classes, are treated as shared in every version.'
        source: ['fact 180']
        strength: assumed
        code: [failsim.registry.views.SHARED]
        pins:
          - tests/registry/test_views.py::test_keys_that_both_views_share
        fixed: 'earlier versions copy most of them between the two views, which has the same effect'
      - id: notify-once
        statement: 'Each call to RegNotifyChangeKeyValue produces one notification.'
        source: ['fact 100', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.rearm, failsim.registry.registry.Registry.take_signals]
        pins:
          - tests/registry/test_watches.py::test_one_call_gives_one_signal_and_changes_coalesce
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-filter
        statement: 'With the subtree flag and all filter flags, any change to a key or its subkeys raises a notification.'
        source: ['fact 100', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.watch]
        pins:
          - tests/registry/test_watches.py::test_a_watch_sees_the_changes_to_its_key_and_below
      - id: notify-collects
        statement: 'A change between a notification and the next call raises no notification. NT, 2000, and XP raise one, which is not simulated.'
        source: ['fact 101', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.rearm]
        pins:
          - tests/registry/test_watches.py::test_a_change_between_signal_and_rearm
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-not-restore
        statement: 'Changes made by RegRestoreKey raise no notification.'
        source: ['fact 103', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_watches.py::test_restore_does_not_signal
          - scenarios/reg-restore-online.yaml
      - id: notify-not-own-deletion
        statement: 'Deleting the monitored key itself raises no notification.'
        source: ['page MSDN Library of June 1998, RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.delete_tree]
        pins:
          - tests/registry/test_watches.py::test_deleting_the_watched_key_does_not_signal
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-equal-data
        statement: 'Setting a value to its current data raises no notification.'
        source: ['Wine equal-empty-data']
        strength: observed
        code: [failsim.registry.registry.Registry.set_value]
        pins:
          - tests/registry/test_watches.py::test_writing_equal_data_does_not_signal
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-end-is-silent
        statement: 'No notification is raised when monitoring ends.'
        source: ['fact 102']
        strength: assumed
        code: [failsim.registry.registry.Registry.unwatch]
        pins:
          - tests/registry/test_watches.py::test_closing_a_watch_discards_its_signal
        fixed: 'Windows does raise one, but it would only cause one extra save'
      - id: watch-is-no-handle
        statement: 'Monitoring a key does not block a restore.'
        source: ['fact 104']
        strength: assumed
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_watches.py::test_restore_does_not_signal
          - tests/checkpoint/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
        fixed: 'the checkpoint engine starts monitoring after the restore, so this does not affect it'
      - id: restore-keeps-name
        statement: 'A restore does not change the name of the restored key.'
        source: ['fact 104', 'winreg RegRestoreKey']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_registry.py::test_restore_keeps_the_target_key_name
      - id: delete-key-with-subkeys
        statement: 'RegDeleteKey does not delete a key that has subkeys.'
        source: ['Wine two-errors', 'winreg RegDeleteKey']
        strength: documented
        code: [failsim.winreg.functions.DeleteKeyEx]
        pins:
          - tests/winreg/test_winreg.py::test_errors_are_those_of_windows_and_are_not_writes
          - tests/registry/test_registry.py::test_delete_key_rejects_a_key_with_subkeys
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: deleted-handle
        statement: 'Using a handle to a deleted key fails with ERROR_KEY_DELETED.'
        source: ['fact 107', 'SEC 1000-1299']
        strength: documented
        code: [failsim.winreg.handles.resolve]
        pins:
          - tests/registry/test_registry.py::test_handle_of_deleted_key_stays_invalid_after_recreation
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: win32-codes
        statement: 'Errors have their documented names, codes, and messages.'
        source: ['fact 107', 'fact 125', 'fact 126', 'SEC 1000-1299', 'SEC 4000-5999']
        strength: documented
        code: [failsim.registry.win32.Win32]
        pins:
          - tests/registry/test_win32.py::test_every_documented_code_has_its_name
      - id: lazy-flush
        statement: 'The registry is flushed to disk a short time after the first unflushed change. A power loss discards unflushed changes.'
        source: ['fact 181', 'Wine flush']
        strength: assumed
        code: [failsim.driver.handlers.node_registries.Flush, failsim.driver.handlers.nodes.crash]
        pins:
          - scenarios/lazy-flush.yaml
          - tests/wine/test_prefix.py::test_power_loss_discards_unwritten_changes
        set: 'timing: registry_flush'
      - id: write-interval
        statement: 'The writes of one command follow each other without a pause.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.execution.steps.RunStep]
        pins:
          - scenarios/torn-transaction.yaml
        set: 'timing: registry_write'
      - id: scripts-take-no-time
        statement: 'A script runs each command 10 ms after the previous one returns.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.execution.scripting.scripts.RunScript]
        pins:
          - tests/scripts/test_protocol.py::test_script_branches_on_the_state_that_it_reads
        set: 'scenario: pace'
      - id: scripts-unknown
        statement: 'Anything that a script reads from outside the simulation has an unknown value. A command that depends on such a value is skipped and reported.'
        source: ['our default']
        strength: assumed
        code: [failsim.scripts.powershell.library.analysis.skipped.skip_branch, failsim.scenario.script_protocol.Skipped]
        pins:
          - tests/scripts/test_skipped.py::test_script_that_depends_on_an_unknown_value
          - tests/scripts/test_skipped.py::test_batch_file_that_depends_on_an_unknown_value
        fixed: 'any assumed value would be wrong on some computers'
      - id: scripts-look-on
        statement: 'A script command that only reads from outside the simulation does not fail.'
        source: ['our default']
        strength: assumed
        code: [failsim.scripts.powershell.library.analysis.skipped.skip_branch]
        pins:
          - tests/scripts/test_skipped.py::test_script_that_depends_on_an_unknown_value
        fixed: 'a script is assumed to run on computers that it was written for'
      - id: import-offline-images
        statement: 'In a collected cluster, the checkpoints of an offline resource match the registry of its owner node.'
        source: ['fact 31', 'our default']
        strength: assumed
        code: [failsim.inventory.to_scenario.build_scenario]
        pins:
          - tests/inventory/test_import.py::test_assumptions_about_a_collected_cluster_are_reported
        set: 'scenario: registry'
      - id: audit-sql-engine-state
        statement: 'SQL Server writes the uptime_ values in an instance''s MSSQLServer key itself, so the audit does not compare them.'
        source: ['our default']
        strength: assumed
        code: [failsim.sql_server.node_values.is_engine_state]
        pins:
          - tests/inventory/test_sql_server.py::test_engine_state_and_local_instances_are_not_findings
        fixed: 'a process ID and a start time differ on every node that has run the instance'
      - id: audit-sql-managed-values
        statement: 'Copying a value from another node does not correct a SQL Server instance''s installation or service account, or a node''s name, address or certificate, so failsim suggests no command.'
        source: ['our default']
        strength: assumed
        code: [failsim.sql_server.node_values.manual_fix, failsim.judge.fixes.node_identity.classify_value]
        pins:
          - tests/inventory/test_sql_server.py::test_values_that_a_registry_edit_cannot_correct_get_no_command
          - tests/judge/test_node_identity.py::test_an_audit_copies_only_settings
        fixed: 'the command would hide a difference in the program files or the account without correcting it, or give two nodes one identity'
      - id: import-nodes-up
        statement: 'All nodes of a collected cluster are up when the simulation starts, including nodes that were down during collection.'
        source: ['our default']
        strength: assumed
        code: [failsim.inventory.to_scenario.build_scenario]
        pins:
          - tests/inventory/test_import.py::test_assumptions_about_a_collected_cluster_are_reported
        set: 'scenario: steps'
      - id: import-other-types
        statement: 'In a collected cluster, a resource of an unknown type is treated as a Generic Service.'
        source: ['our default']
        strength: assumed
        code: [failsim.inventory.to_scenario.build_scenario]
        pins:
          - tests/inventory/test_import.py::test_assumptions_about_a_collected_cluster_are_reported
        set: 'scenario: type'
      - id: properties-not-simulated
        statement: 'A property that affects failover but is not simulated is named in the result, unless it has its default.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.components.ignored.is_ignored]
        pins:
          - tests/scenario/test_ignored_properties.py::test_every_result_names_the_property
        set: 'scenario: properties'
      - id: import-storage
        statement: 'In a collected cluster, a virtual machine''s disks are on the volume with its configuration. Storage Spaces Direct is one pool with all disks.'
        source: ['our default']
        strength: assumed
        code: [failsim.inventory.components.convert_storage]
        pins:
          - tests/inventory/test_components.py::test_storage_of_a_virtual_machine
        set: 'scenario: storage'
      - id: import-does-without
        statement: 'In a collected cluster, an online resource''s dependency on a resource that is not online is ignored.'
        source: ['our default']
        strength: assumed
        code: [failsim.inventory.to_scenario.build_scenario]
        pins:
          - tests/inventory/test_import.py::test_offline_resources_stay_offline_without_blocking_online_ones
        set: 'scenario: depends_on'
      - id: value-types-of-cmdlets
        statement: 'Set-ItemProperty keeps the type of an existing value if the data can be converted to it. Otherwise, the data determines the type.'
        source: ['fact 184']
        strength: documented
        code: [failsim.scripts.powershell.library.providers.registry_values.to_registry_type, failsim.scripts.powershell.library.providers.registry_values.infer_value]
        pins:
          - tests/scripts/test_powershell.py::test_registry_state_matches_powershell
      - id: hive-format
        statement: 'Hives are regf files of version 1.3 to 1.5.'
        source: ['page msuhanov/regf, Windows registry file format specification']
        strength: documented
        code: [failsim.registry.hive_write.write_hive, failsim.registry.hive_read.read_hive]
        pins:
          - tests/hives/test_agreement.py::test_every_tool_agrees
          - tests/registry/test_hive.py::test_tree_round_trips_except_volatile_keys
      - id: hive-limits
        statement: 'Data that Windows does not allow is never written to a hive.'
        source: ['fact 95', 'fact 97', 'page msuhanov/regf, Windows registry file format specification']
        strength: documented
        code: [failsim.registry.hive_write.write_hive]
        pins:
          - tests/registry/test_hive.py::test_unrepresentable_tree_is_rejected
          - tests/registry/test_hive.py::test_depth_limit_is_512_levels
      - id: reg-files
        statement: '.reg files use the documented headers, value types, and deletion syntax, and their entries are applied in order.'
        source: ['fact 112', 'fact 113', 'KB 310516']
        strength: documented
        code: [failsim.registry.reg_text.parse_reg, failsim.registry.reg_text.apply_reg]
        pins:
          - tests/registry/test_reg_text.py::test_every_form_of_data_is_read
          - tests/registry/test_reg_text.py::test_import_applies_in_order_and_skips_missing_targets
      - id: reg-file-encodings
        statement: '.reg files are read as UTF-16LE with a byte order mark, or as UTF-8. REGEDIT4 files are ANSI.'
        source: ['fact 114', 'page gist SalviaSage 8eba542d']
        strength: observed
        code: [failsim.registry.reg_text.parse_reg]
        pins:
          - tests/registry/test_reg_text.py::test_utf_8_and_bare_line_feeds_are_read_as_well
          - tests/registry/test_reg_text.py::test_regedit4_strings_are_decoded_as_ansi
  - title: Commands
    clauses:
      - id: reg-verbs
        statement: 'reg.exe supports add, delete, query, import, export, save, restore, copy, and compare, with the documented switches.'
        source:
          - fact 108
          - fact 109
          - fact 110
          - fact 183
          - fact 185
          - page learn.microsoft.com/windows-server/administration/windows-commands/reg
        strength: documented
        code: [failsim.commands.reg_exe.parse, failsim.driver.execution.edits.compute_outcome]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/wine/test_reg_exe_against_wine.py::test_reg_commands_match_wine
          - tests/commands/test_examples.py::test_every_documented_word_is_in_the_table
      - id: reg-status
        statement: 'reg.exe returns exit code 0 for success and 1 for failure. reg compare returns 2 if it finds differences.'
        source: ['fact 108']
        strength: documented
        code: [failsim.driver.execution.edits.compute_outcome]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/wine/test_reg_exe_against_wine.py::test_reg_commands_match_wine
      - id: reg-texts
        statement: 'reg.exe prints the same messages as on Windows.'
        source: ['fact 111']
        strength: observed
        code: [failsim.driver.execution.edits.compute_outcome]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/wine/test_reg_exe_against_wine.py::test_reg_commands_match_wine
      - id: reg-default-type
        statement: 'reg add writes REG_SZ if no type is specified.'
        source: ['fact 110', 'Wine reg-verbs']
        strength: observed
        code: [failsim.commands.reg_exe.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/wine/test_reg_exe_against_wine.py::test_reg_commands_match_wine
      - id: reg-remote
        statement: 'reg add, delete, query, copy, save, and compare work on remote computers. reg export, import, and restore do not.'
        source: ['fact 109']
        strength: documented
        code: [failsim.commands.reg_exe.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: files-of-nodes
        statement: 'A file that a command writes exists only on that node until it is copied to another.'
        source: ['fact 189', 'fact 190']
        strength: documented
        code: [failsim.windows.filesystem.FileSystem, failsim.scripts.file_commands.run_file_command]
        pins:
          - tests/windows/test_filesystem.py::test_file_on_another_node_is_not_imported
          - tests/windows/test_filesystem.py::test_copied_file_exists_on_the_target_node
      - id: network-names
        statement: 'A group''s network name resolves to the group''s owner node while the name is online.'
        source: ['fact 191']
        strength: documented
        code: [failsim.cluster.plan.ClusterPlan.network_names, failsim.driver.execution.name_resolution.network_name_owners]
        pins:
          - tests/scripts/test_network_names.py::test_network_name_resolves_to_the_owner_of_its_group
          - tests/scenario/test_sql_server.py::test_virtual_name_resolves_while_only_the_engine_is_offline
      - id: reg-asks-nobody
        statement: 'When reg.exe prompts for confirmation, an interactive user answers yes. If no user can answer, it changes nothing and returns exit code 0.'
        source: ['our default', 'fact 183', 'Wine reg-asks']
        strength: assumed
        code: [failsim.commands.reg_exe.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/wine/test_reg_exe_against_wine.py::test_reg_commands_match_wine
        fixed: 'the author of a scenario intends its commands to take effect'
      - id: reg-links
        statement: 'reg add with type REG_LINK stores the text as given.'
        source: ['Wine reg-link']
        strength: assumed
        code: [failsim.commands.reg_exe.parse_data]
        pins:
          - tests/wine/test_reg_exe_against_wine.py::test_reg_commands_match_wine
        fixed: 'the storage format is not documented'
      - id: reg-restore-held
        statement: 'reg restore fails if the key or one of its subkeys is open.'
        source: ['fact 104', 'winreg RegRestoreKey']
        strength: documented
        code: [failsim.driver.execution.registry_commands.run_registry_command]
        pins:
          - scenarios/open-regedit.yaml
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: cluster-exe
        statement: 'cluster.exe supports the documented switches for resources, groups, nodes, and the cluster.'
        source: ['fact 118', 'fact 119', 'fact 120', 'fact 121', 'TechNet cc785087', 'TechNet cc783967', 'TechNet cc781201']
        strength: documented
        code: [failsim.commands.cluster_exe.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/commands/test_examples.py::test_every_documented_word_is_in_the_table
      - id: cluster-exe-checkpoints
        statement: 'cluster.exe adds, removes, and lists checkpoints. It accepts a space after the switch''s colon.'
        source: ['fact 33', 'fact 34', 'TechNet cc785087', 'KB 912397']
        strength: documented
        code: [failsim.commands.cluster_exe.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - scenarios/remove-edit-add.yaml
      - id: cluster-exe-wait
        statement: '/wait waits until the operation finishes, and /wait:N waits up to N seconds. Without /wait, /online and /offline wait 10 s, and group /moveto waits 20 s.'
        source: ['fact 118', 'fact 119', 'fact 182', 'TechNet cc783967']
        strength: documented
        code: [failsim.commands.cluster_exe.parse, failsim.driver.execution.steps.RunStep]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/driver/test_setup.py::test_group_move_completes_when_the_group_is_online
      - id: cluster-exe-status
        statement: 'cluster.exe returns the Win32 error code as its exit code.'
        source: ['fact 122']
        strength: assumed
        code: [failsim.driver.execution.results.conclude_command]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
        fixed: 'this is general knowledge, and it does not affect scripts that only test for 0'
      - id: cmdlets
        statement: 'The FailoverClusters cmdlets have the same effects as the equivalent cluster.exe commands.'
        source: ['fact 35', 'fact 36', 'fact 123', 'page learn.microsoft.com/powershell/module/failoverclusters']
        strength: documented
        code: [failsim.commands.cmdlets.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/commands/test_examples.py::test_every_documented_word_is_in_the_table
      - id: cmdlet-wait
        statement: 'A cmdlet waits until its operation finishes. With -Wait 0, it returns immediately.'
        source: ['fact 124', 'page learn.microsoft.com/powershell/module/failoverclusters/stop-clusterresource']
        strength: documented
        code: [failsim.commands.cmdlets.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: cmdlet-binding
        statement: 'Scripts and single commands bind parameters as PowerShell does. A command with a parameter that failsim does not simulate is not analyzed.'
        source: ['page about_Parameters', 'page learn.microsoft.com/powershell/module/failoverclusters']
        strength: documented
        code: [failsim.commands.binding.bind]
        pins:
          - tests/commands/test_binding.py::test_a_line_gives_the_same_request_on_both_routes
          - tests/commands/test_binding.py::test_a_binding_error_is_the_same_on_both_routes
      - id: cmdlet-input
        statement: 'Piping a node or group to a cmdlet selects the objects that it owns, and piping a cluster selects that cluster. Undocumented pipeline input is not analyzed.'
        source: ['page learn.microsoft.com/powershell/module/failoverclusters']
        strength: documented
        code: [failsim.scripts.powershell.library.failover.process_input]
        pins:
          - tests/scripts/test_cluster_commands.py::test_cluster_cmdlets
      - id: checkpoint-by-name
        statement: 'Remove-ClusterCheckpoint needs no resource name if only one resource has a checkpoint with the given name.'
        source: ['fact 35']
        strength: documented
        code: [failsim.scripts.powershell.library.failover.process_input]
        pins:
          - tests/scripts/test_cluster_commands.py::test_a_checkpoint_is_found_by_its_name
      - id: first-cluster-name
        statement: 'If the scenario does not name the cluster, the first name passed to -Cluster or /cluster: becomes its name. Any other name refers to a different cluster.'
        source: ['our default']
        strength: assumed
        code: [failsim.commands.cluster_names.explain_other_cluster]
        pins:
          - tests/scripts/test_cluster_commands.py::test_a_second_cluster
        set: 'scenario: cluster.name'
      - id: unclustered-service
        statement: 'A service is treated as not clustered if every resource''s service is known, and its name neither matches one of them nor could be the display name of one.'
        source: ['our default']
        strength: assumed
        code: [failsim.commands.services.explain_uncertainty]
        pins:
          - tests/scripts/test_cluster_commands.py::test_service_names
        set: 'scenario: properties: ServiceName'
      - id: registry-cmdlets
        statement: 'The registry provider''s cmdlets work on HKLM: paths and support the documented value types.'
        source: ['fact 116', 'page about_Registry_Provider']
        strength: documented
        code: [failsim.commands.cmdlets.parse, failsim.driver.execution.edits.compute_outcome]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: set-keeps-type
        statement: 'Set-ItemProperty without -Type keeps a value''s type if the data can be converted to it.'
        source: ['fact 184', 'page github.com/PowerShell/PowerShell RegistryProvider.cs']
        strength: documented
        code: [failsim.driver.execution.edits.compute_outcome]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
      - id: net-exe
        statement: 'net start and net stop accept the Cluster service or the service of a cluster resource.'
        source: ['fact 140', 'KB 188674']
        strength: documented
        code: [failsim.commands.net_exe.parse]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - scenarios/started-by-hand.yaml
          - scenarios/graceful-stop.yaml
      - id: crypto-refused
        statement: 'Cryptographic checkpoints are documented, but failsim does not simulate them.'
        source: ['fact 25', 'MS-CMRP 3.1.1.1.1.1']
        strength: assumed
        code: [failsim.commands.cluster_exe.parse, failsim.driver.execution.listings.describe_resource]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
        fixed: 'they are not implemented, and a command that uses them reports this'
      - id: control-codes
        statement: 'When a command fails because of a cluster control code, it returns that control code''s documented error.'
        source: ['fact 14', 'fact 15', 'fact 16', 'fact 17', 'fact 18', 'fact 19']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._list]
        pins:
          - tests/commands/test_examples.py::test_command_behaves_as_documented_or_is_rejected
          - tests/checkpoint/test_engine.py::test_duplicate_or_missing_key_returns_documented_error
      - id: pending-refuses
        statement: 'A resource that is pending in the opposite direction rejects a command with ERROR_INVALID_STATE. A moving group rejects it with ERROR_CLUSTER_GROUP_MOVING.'
        source: ['fact 125', 'SEC 4000-5999', 'MS-CMRP 3.1.4.1.18', 'MS-CMRP 3.1.4.1.19', 'MS-CMRP 3.1.4.2.19']
        strength: documented
        code: [failsim.driver.execution.cluster_commands._resource]
        pins:
          - tests/driver/test_clauses.py::test_pending_state_rejects_the_opposite_transition
      - id: empty-arguments
        statement: 'PowerShell before 7.3 does not pass an empty argument to a program, and does not escape quotes in an argument.'
        source: ['page github.com/MicrosoftDocs/PowerShell-Docs about_Parsing.md']
        strength: documented
        code: [failsim.scripts.powershell.library.native.begin]
        pins:
          - tests/scripts/test_program_arguments.py::test_an_argument_that_windows_powershell_loses_is_inconclusive
      - id: windowed-programs
        statement: 'PowerShell waits for a windowed program such as regedit only if its output is piped.'
        source: ['fact 238', 'page github.com/PowerShell/PowerShell NativeCommandProcessor.cs']
        strength: documented
        code: [failsim.scripts.powershell.library.native.run_with_piped_input]
        pins:
          - tests/scripts/test_windowed_programs.py::test_the_next_change_races_with_regedit
      - id: percent-signs
        statement: 'In a batch file, %% becomes one percent sign. On the command line, it stays as two.'
        source: ['fact 186']
        strength: documented
        code: [failsim.scripts.batch.expansion.expand_percent]
        pins:
          - tests/scripts/test_batch.py::test_output_and_registry_match_cmd
      - id: batch-files
        statement: 'Batch files are parsed as in cmd.exe: variables are expanded line by line, a block in parentheses is read as a whole, and errorlevel controls branching.'
        source: ['page learn.microsoft.com/windows-server/administration/windows-commands/cmd']
        strength: documented
        code: [failsim.scripts.batch.parser.parse_command, failsim.scripts.batch.interpreter.BatchInterpreter]
        pins:
          - tests/scripts/test_batch.py::test_output_and_registry_match_cmd
          - tests/scripts/test_batch.py::test_a_command_runs_however_it_is_started
      - id: restart-of-a-node
        statement: 'A node that restarts leaves the cluster gracefully and is back after two minutes. A script continues meanwhile, unless it uses -Wait, which ends when the node has rejoined.'
        source: ['KB 169414', 'fact 200', 'our default']
        strength: assumed
        code: [failsim.scripts.batch.programs.run_program, failsim.scripts.rewrites.restarts.Restarts]
        pins:
          - tests/scripts/test_batch.py::test_restarted_node_leaves_and_rejoins
          - tests/scripts/test_cluster_commands.py::test_a_restart_does_not_wait
        fixed: 'boot time varies by computer, and a script that needs the node checks whether it is back'
  - title: SQL Server
    clauses:
      - id: sql-server-role
        statement: 'SQL Server depends on its network name and disks, the name on an IP address, and SQL Server Agent on SQL Server.'
        source: ['KB 835185', 'KB 810056']
        strength: documented
        code: [failsim.sql_server.template.Installation]
        pins:
          - tests/scenario/test_sql_server.py::test_three_lines_give_the_role_of_setup
      - id: availability-group
        statement: 'Each replica of an availability group is a stand-alone instance without checkpoints, and the listener leads to the primary replica.'
        source: ['fact 193']
        strength: documented
        code: [failsim.sql_server.instance.find_instances]
        pins:
          - tests/scenario/test_availability_group.py::test_a_setting_survives_only_on_every_replica
      - id: replica-roles
        statement: 'A secondary replica knows only its own role, and a manual failover makes the connected replica the primary.'
        source: ['fact 194', 'fact 195']
        strength: documented
        code: [failsim.scripts.availability_groups.list_roles, failsim.scripts.availability_groups.fail_over]
        pins:
          - tests/scenario/test_availability_group.py::test_a_secondary_knows_only_its_own_role
          - tests/scenario/test_availability_group.py::test_a_failover_moves_the_listener
      - id: replica-owners
        statement: 'The possible owners of a collected availability group are its primary replica and its automatic failover partners, not all of its replicas.'
        source: ['fact 199']
        strength: documented
        code: [failsim.inventory.replicas.with_replicas]
        pins:
          - tests/inventory/test_availability_group.py::test_a_restart_moves_every_group_with_an_automatic_partner
      - id: replica-manual-failover
        statement: 'The cluster never chooses another owner for an availability group without automatic failover.'
        source: ['fact 199']
        strength: documented
        code: [failsim.cluster.replicas.is_pinned]
        pins:
          - tests/scenario/test_availability_group.py::test_without_automatic_failover_the_group_stays_down
      - id: replica-synchronized
        statement: 'Only a synchronized secondary replica is a target for an automatic or planned failover.'
        source: ['fact 222']
        strength: documented
        code: [failsim.cluster.replicas.failover_to]
        pins:
          - tests/scenario/test_availability_group.py::test_only_a_synchronized_replica_takes_over
      - id: replica-modes
        statement: 'The weaker modes of the primary and the target decide whether a failover is automatic, planned or forced.'
        source: ['fact 227']
        strength: documented
        code: [failsim.cluster.replicas.failover_to]
        pins:
          - tests/scenario/test_replica_modes.py::test_the_weaker_of_two_replicas_modes_counts
      - id: replica-limits
        statement: 'Each version of SQL Server limits the number of synchronous replicas, and of those with automatic failover.'
        source: ['fact 227']
        strength: documented
        code: [failsim.sql_server.instance.SqlInstance.check_synchronous_replicas]
        pins:
          - tests/scenario/test_replica_limits.py::test_a_command_cannot_add_too_many
      - id: clustered-replica
        statement: 'A replica in a failover cluster instance has only manual failover, and its group follows the instance.'
        source: ['fact 274']
        strength: documented
        code: [failsim.cluster.availability_group.FollowInstance]
        pins:
          - tests/scenario/test_clustered_replicas.py::test_the_group_follows_its_instance
      - id: one-replica-per-node
        statement: 'A clustered replica does not run on a node that hosts another replica of its group.'
        source: ['fact 274']
        strength: documented
        code: [failsim.cluster.replicas.find_instance]
        pins:
          - tests/scenario/test_clustered_replicas.py::test_a_node_hosts_only_one_replica
      - id: replica-possible-owners
        statement: 'The possible owners of an availability group do not restrict a failover that SQL Server performs.'
        source: ['fact 199']
        strength: assumed
        code: [failsim.cluster.state.ClusterState.may_host]
        pins:
          - tests/scenario/test_replica_modes.py::test_a_planned_failover_needs_no_primary_and_no_possible_owner
        fixed: 'SQL Server rewrites the list at each failover.'
      - id: replica-forced-failover
        statement: 'A failover that must be forced suspends all other copies.'
        source: ['fact 228']
        strength: documented
        code: [failsim.driver.handlers.replicas.change_primary]
        pins:
          - tests/scenario/test_replica_modes.py::test_a_forced_failover_suspends_the_other_copies
      - id: replica-forced-quorum
        statement: 'After forced quorum, an availability group stays offline until a forced failover.'
        source: ['fact 229']
        strength: documented
        code: [failsim.cluster.replicas.failover_to]
        pins:
          - tests/scenario/test_replica_modes.py::test_forced_quorum_requires_a_forced_failover
      - id: replica-resume
        statement: 'A suspended copy must be resumed on its own replica, while the primary is online.'
        source: ['fact 230']
        strength: documented
        code: [failsim.driver.handlers.replicas.set_data_movement]
        pins:
          - tests/scenario/test_replica_modes.py::test_a_suspended_copy_cannot_take_over
      - id: replica-catch-up
        statement: 'A replica that was down while the primary ran is synchronized as soon as it runs together with a primary again.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.components.copies.Resynchronize]
        pins:
          - tests/scenario/test_availability_group.py::test_only_a_synchronized_replica_takes_over
        set: 'timing: replica_synchronization'
      - id: operator-response
        statement: 'An operator acts after the stated response time, sees all nodes, makes no mistakes, and moves no role back.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.execution.operator.Attend]
        pins:
          - tests/explore/test_operator.py::test_the_operator_does_only_what_is_needed_and_allowed
        set: 'scenario: operator'
      - id: replica-failover-limit
        statement: 'An automatic failover of an availability group counts toward FailoverThreshold.'
        source: ['fact 205']
        strength: documented
        code: [failsim.cluster.availability_group.LosePrimary]
        pins:
          - tests/scenario/test_availability_group.py::test_a_stopped_engine_is_a_counted_failover
      - id: failed-role
        statement: 'A role with a Failed resource is down, even if that resource never started, unless it is auxiliary.'
        source: ['fact 206']
        strength: documented
        code: [failsim.judge.outages.availability.ServiceState]
        pins:
          - tests/judge/test_availability.py::test_a_role_with_a_failed_resource_is_down
      - id: auxiliary-resources
        statement: 'A role serves clients without SQL Server Agent and the CEIP service, unless a resource that it needs depends on them.'
        source: ['fact 254', 'fact 255']
        strength: assumed
        set: 'scenario: auxiliary'
        code: [failsim.scenario.loading.auxiliary.find_auxiliary]
        pins:
          - tests/judge/test_auxiliary.py::test_a_failed_agent_is_not_downtime
      - id: replica-restart
        statement: 'When SQL Server stops on the primary replica, the group fails at once. With automatic failover, it fails over without a restart; otherwise it comes online when SQL Server runs again.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.availability_group.LosePrimary]
        pins:
          - tests/scenario/test_availability_group.py::test_each_replica_has_its_own_services
        set: 'scenario: automatic_failover'
      - id: guessed-checkpoints
        statement: 'Without a cluster file, the key of a program that a procedure changes is checkpointed. Keys of Windows and client aliases are not.'
        source: ['our default']
        strength: assumed
        code: [failsim.scripts.runbook.loading.infer.guess_cluster]
        pins:
          - tests/runbook/test_infer.py::test_only_keys_of_programs_are_checkpointed
        set: 'scenario: checkpoints'
      - id: sql-server-checkpoint
        statement: 'The MSSQLServer key of a clustered SQL Server instance is checkpointed.'
        source: ['KB 912397', 'page learn.microsoft.com SCM Services - Configure Server Startup Options']
        strength: documented
        code: [failsim.sql_server.template.CHECKPOINTS]
        pins:
          - tests/scenario/test_sql_server.py::test_resource_without_checkpoints_gets_the_standard_ones
      - id: smo-writes-at-alter
        statement: 'SMO writes the assigned properties of a protocol, a service or a server when Alter() is called, and not before.'
        source: ['page github.com/microsoft/sqlmanagementobjects']
        strength: documented
        code: [failsim.scripts.powershell.library.sql_server.smo.call_method, failsim.scripts.powershell.library.sql_server.smo.assign_property]
        pins:
          - tests/scripts/test_smo.py::test_alter_writes_when_it_is_called_and_on_the_current_owner
          - tests/scripts/test_smo.py::test_what_is_not_saved_or_not_modelled_is_unresolved
      - id: sql-wmi-values
        statement: 'The WMI provider of SQL Server stores each property in the registry value of the same name, on the computer that is named.'
        source: ['our default']
        strength: assumed
        code: [failsim.scripts.powershell.library.sql_server.wmi_provider.send_fields]
        pins:
          - tests/scripts/test_smo.py::test_a_change_is_written_where_the_tool_writes_it
        fixed: 'the names of the properties match those of the values in a public registry export'
      - id: sqlps-module
        statement: 'A SQL Server node has the SQLPS module, whose SQLSERVER: drive returns the SMO objects of a computer and its instances.'
        source: ['our default']
        strength: assumed
        code: [failsim.scripts.powershell.library.sql_server.drive.find_item]
        pins:
          - tests/sql_server/test_script_idioms.py::test_common_code_is_analyzed
        fixed: 'installed modules are not part of a cluster file'
      - id: sql-wmi-services
        statement: 'The WMI provider of SQL Server stops and starts a clustered service through the cluster.'
        source: ['our default']
        strength: assumed
        code: [failsim.scripts.powershell.library.sql_server.wmi_provider.control_service]
        pins:
          - tests/scripts/test_smo.py::test_a_property_is_cached_from_its_first_use_until_refresh
        fixed: 'a public report shows that the provider, used on a passive node, stopped the whole clustered instance'
      - id: sql-server-other-checkpoints
        statement: 'Six more keys of a SQL Server instance may be checkpointed, and either the SQL Server resource or its network name holds the checkpoints.'
        source: ['page sqlserver911.wordpress.com 2011-03-06', 'fact 198', 'our default']
        strength: assumed
        code: [failsim.sql_server.template.CHECKPOINTS, failsim.scenario.loading.standard_checkpoints.StandardCheckpoints]
        pins:
          - tests/scenario/test_sql_server.py::test_only_what_the_file_leaves_open_is_assumed
          - tests/runbook/test_alternatives.py::test_result_holds_in_every_alternative
        set: 'scenario: cluster.sql_server.checkpoints'
      - id: built-in-checkpoints
        statement: 'A Message Queuing, DHCP or WINS resource, or a DTC before Windows Server 2008, may checkpoint the keys of its service.'
        source: ['fact 196', 'KB 310327', 'KB 816913', 'our default']
        strength: assumed
        code: [failsim.declarations.resource_types.MANAGED_KEYS]
        pins:
          - tests/driver/test_unstated_facts.py::test_built_in_type_may_checkpoint_its_keys
        set: 'scenario: cluster.groups.resources.checkpoints'
      - id: nfs-in-database
        statement: 'Clustered NFS can overwrite the settings of Server for NFS from the cluster database when it comes online.'
        source: ['fact 261', 'page irishemin.github.io 2025-11-20']
        strength: observed
        code: [failsim.scenario.product_settings.explain_nfs_setting]
        pins:
          - tests/runbook/test_product_settings.py::test_a_setting_of_clustered_nfs_is_inconclusive
      - id: settings-of-unknown-types
        statement: 'A resource type that failsim does not model may restore a key that is named after it, unless a checkpoint covers that key.'
        source: ['our default']
        strength: assumed
        code: [failsim.scenario.product_settings.explain_unknown_product]
        pins:
          - tests/runbook/test_product_settings.py::test_only_the_keys_of_an_unknown_type_are_in_doubt
        set: 'scenario: cluster.groups.resources.checkpoints'
      - id: dtc-in-database
        statement: 'From Windows Server 2008 on, a clustered DTC has its settings in the cluster database.'
        source: ['fact 197', 'KB 250367']
        strength: documented
        code: [failsim.scenario.built_in_keys.DTC_KEY, failsim.scenario.built_in_keys.explain_local_dtc]
        pins:
          - tests/driver/test_unstated_facts.py::test_clustered_dtc_has_its_key
      - id: sql-server-registry
        statement: 'A new instance of SQL Server 2012 to 2025 has the registry values and types that were seen in 2008 R2.'
        source: ['page learn.microsoft.com File locations for default and named instances of SQL Server', 'our default']
        strength: assumed
        code: [failsim.sql_server.standard_registry.standard_registry]
        pins:
          - tests/scenario/test_sql_server.py::test_every_version_and_several_instances_are_found_in_the_registry
          - tests/scenario/test_sql_server.py::test_groups_and_registry_merge_over_the_instance
        set: 'scenario: registry'
      - id: tsql-writes-where-the-engine-runs
        statement: 'xp_instance_regwrite and the other registry procedures change the registry of the node on which the engine runs.'
        source: ['page learn.microsoft.com Change server authentication mode', 'our default']
        strength: assumed
        code: [failsim.scripts.tsql.procedures.run_procedure, failsim.scripts.tsql.interpreter.SqlInterpreter]
        pins:
          - tests/scripts/test_tsql.py::test_script_makes_the_expected_writes
        fixed: 'the procedures have no reference pages; they run in the engine''s process'
      - id: tsql-key-translation
        statement: 'The xp_instance_ procedures insert the instance id into the key, and the other registry procedures do not.'
        source: ['page github.com/microsoft/sqlmanagementobjects', 'our default']
        strength: assumed
        code: [failsim.sql_server.key_paths.TRANSLATIONS, failsim.sql_server.key_paths.find_mistake]
        pins:
          - tests/scripts/test_tsql.py::test_instance_procedures_translate_the_key
        fixed: 'SMO''s source shows the short path and the engine''s service key; the long path is seen in public scripts, and the Agent''s service key is assumed'
      - id: tsql-harmless-statements
        statement: 'Queries, changes to databases, logins and Agent jobs, sp_configure and DBCC TRACEON change no registry key, and are assumed to succeed. Server options apply to one instance, and such trace flags until it restarts.'
        source: ['our default']
        strength: assumed
        code: [failsim.commands.harmless_sql.explain_risk]
        pins:
          - tests/scripts/test_tsql.py::test_no_statement_hides_the_one_after_it
          - tests/scripts/test_sql_remedies.py::test_agent_job_with_harmless_steps_passes
        fixed: 'databases are not simulated'
      - id: sql-needs-disk
        statement: 'A clustered instance needs its data disk in its role, and among its dependencies.'
        source: ['fact 259']
        strength: documented
        code: [failsim.scenario.data_disks.list_disk_notes]
        pins:
          - tests/cluster/test_failed_starts.py::test_an_instance_needs_its_data_disk
      - id: media-sense
        statement: 'From Server 2008 on, a node with disabled media sense may keep its roles after its cable is unplugged. A review reports this.'
        source: ['fact 278']
        strength: assumed
        code: [failsim.design.risks.reactions.find_disabled_media_sense]
        pins:
          - tests/design/test_reactions.py::test_disabled_media_sense_is_a_risk
        set: 'scenario: registry'
      - id: sql-installed-nodes
        statement: 'A failover cluster instance starts only on the nodes on which it is installed.'
        source: ['fact 276']
        strength: documented
        code: [failsim.driver.handlers.processes.refuse_missing_instance]
        pins:
          - tests/scripts/test_instance_placement.py::test_an_instance_starts_only_where_it_is_installed
      - id: sql-login-on-each-replica
        statement: 'A login is missing on the replicas that a script does not reach.'
        source: ['fact 258']
        strength: documented
        code: [failsim.judge.findings.uneven_nodes.list_uneven_nodes]
        pins:
          - tests/cluster/test_failed_starts.py::test_a_login_must_reach_every_replica
      - id: sql-local-settings
        statement: 'An availability group does not copy logins or Agent jobs; each replica needs its own.'
        source: ['page learn.microsoft.com Manage logins for jobs using databases in an Always On availability group']
        strength: documented
        code: [failsim.commands.harmless_sql.list_local_settings]
        pins:
          - tests/scripts/test_claims.py::test_sql_setting_that_a_failover_leaves_behind_gets_a_note
      - id: certutil-registry-edits
        statement: 'certutil -setreg and -delreg change one value in the key that its prefix selects. The CA is taken to use the default policy and exit modules, unless an Active value names others.'
        source: ['fact 202']
        strength: assumed
        code: [failsim.commands.certutil_exe.parse]
        pins:
          - tests/scripts/test_program_writes.py::test_certutil_names_a_key_by_its_prefix
        set: 'scenario: registry'
      - id: sql-startup-parameter-gap
        statement: 'The engine reads the SQLArg values in order, and ignores those after a missing number.'
        source: ['our default']
        strength: assumed
        code: [failsim.sql_server.settings.find_parameter_gap]
        pins:
          - tests/sql_server/test_unknown_data.py::test_startup_parameter_after_a_gap_is_inconclusive
        fixed: 'a parameter after a gap makes the result inconclusive'
  - title: Python programs
    clauses:
      - id: program-stop
        statement: 'A graceful stop reaches a console program as Ctrl+C, and a pywin32 service as SvcStop. SvcShutdown is not called, even if the node shuts down.'
        source: ['our default']
        strength: assumed
        code: [failsim.harness.programs.exits.send_signal, failsim.harness.pywin32.hosting.Host]
        pins:
          - tests/harness/test_programs.py::test_a_graceful_stop_is_a_keyboard_interrupt
          - tests/harness/test_pywin32.py::test_a_service_moves_with_any_start_up_code
        fixed: 'a crash tests the case in which the program gets no notice'
      - id: program-is-administrator
        statement: 'A Python program and its child processes run as an administrator.'
        source: ['our default']
        strength: assumed
        code: [failsim.scripts.batch.child.ChildInterpreter]
        pins:
          - tests/harness/test_children.py::test_usual_forms
        fixed: 'accounts are not simulated; a stand-in can make a call fail'
      - id: program-service-control
        statement: 'After a pywin32 call starts or stops a service, the caller sees a pending state for one second, during which the service runs.'
        source: ['our default']
        strength: assumed
        code: [failsim.harness.pywin32.win32service.ControlService, failsim.harness.pywin32.win32service.StartService]
        pins:
          - tests/harness/test_pywin32.py::test_service_control_returns_before_it_is_complete
        fixed: 'any delay exposes a tool that does not wait at all'
  - title: Results and fixes
    clauses:
      - id: one-fate
        statement: 'Every write has exactly one fate (its final outcome), determined by the first rule that matches.'
        source: ['our default']
        strength: assumed
        code: [failsim.judge.fates.fate.judge]
        pins:
          - tests/laws/test_saves.py::test_every_write_has_exactly_one_fate
          - tests/reference/test_reference.py::test_the_reference_agrees
        fixed: 'fates exist only in failsim; the rules are in sim/docs/reference/fates.md'
      - id: edit-where-online
        statement: 'The fix for a lost change is to make it on the owner node while the resource is online.'
        source: ['fact 12', 'fact 46', 'KB 174070', 'KB 199756']
        strength: documented
        code: [failsim.judge.fixes.advice.FixRules.advice]
        pins:
          - tests/quality/test_advice.py::test_advice_fixes_library_scenarios
          - scenarios/online-edit.yaml
      - id: remove-repair-add
        statement: 'If the change cannot be made online, the fix is to remove the checkpoint, correct the value, and add the checkpoint again.'
        source: ['fact 51', 'KB 912397']
        strength: documented
        code: [failsim.judge.fixes.advice.FixRules.advice]
        pins:
          - tests/quality/test_advice.py::test_advice_fixes_library_scenarios
          - scenarios/stuck-bad-value.yaml
          - scenarios/remove-edit-add.yaml
          - scenarios/ping-pong-cured.yaml
      - id: stuck-value
        statement: 'A bad value that was saved while the resource was online overwrites every correction made offline.'
        source: ['fact 48', 'fact 128', 'KB 290651', 'KB 912397']
        strength: observed
        code: [failsim.checkpoint.engine.before_online]
        pins:
          - scenarios/stuck-bad-value.yaml
          - scenarios/ping-pong.yaml

disagreements:
  - title: Whether the last running node needs the witness
    one: 'Microsoft Premier Field Engineering and others say that the witness has no vote if the number of voting nodes is odd.'
    other: 'askcore (2016-03-21) says "we will not dynamically adjust the votes below three in a multi-node cluster with a witness".'
    decision: >-
      Keep at least three votes, because Microsoft's support team states and demonstrates this. When one of two nodes
      remains, the other node and the witness keep their votes, and the remaining node stops if the witness fails.
      This also lets the other node form the cluster with a disk witness.
    clauses: [votes-dynamic-witness, votes-never-below-three, wsfc-witness-fails]
  - title: Whether a node has a vote by default
    one: 'MSDN nodes-nodeweight says that the default NodeWeight is 0.'
    other: 'The same documentation, and every published listing, shows that each node has a vote unless it is removed.'
    decision: >-
      The default is 1, because a cluster with no voting nodes could not form. The page gives the default for a
      missing property.
    clauses: [votes-weight]
  - title: Whether the cluster must monitor checkpointed keys
    one: 'MS-CMRP 3.1.4.3.1.21 (and .28, .29) says "The server MAY choose to detect changes in the registry data".'
    other: 'The next sentence says that the server "SHOULD monitor changes". KB 174070 says that Windows Server does so, and that it also saves when a resource goes offline, which the protocol does not mention.'
    decision: >-
      Treat monitoring as a SHOULD, the stronger of the two. By default, failsim behaves like Windows Server. For the
      minimum that the protocol allows, set `cluster: {engine: {saves_on_change: false, saves_on_offline: false}}`.
    clauses: [watch-while-online, save-on-change, save-at-offline]
  - title: What happens to a change made while the resource is offline
    one: 'KB 174070 says that it "may not be replicated or may be lost".'
    other: 'MSDN checkpointing says that it is overwritten with checkpointed data when the resource comes online.'
    decision: >-
      The change is always overwritten. The protocol requires the restore, and KB 188674 reports this result. "May" is
      also accurate, because the change remains for as long as the resource stays offline on that node.
    clauses: [offline-edit-overwritten, restore-replaces]
  - title: How long a challenging node waits for the quorum disk
    one: 'A Microsoft newsgroup post (2004-07-14) says that the node resets the bus and waits 10 s, while the owner renews its reservation every 3 s.'
    other: 'An account of NT 4.0 (toasters mailing list) says that it waits two renewal intervals, or 6 s.'
    decision: >-
      Wait 10 s, because that source is Microsoft and describes every step. To follow the other source, set `timing:
      {arbitration_wait: 6s}`. Both waits are longer than one renewal interval, so the same node wins either way.
    clauses: [challenge-waits, reservation-renewed]
  - title: How many times a resource is restarted before failover in Windows Server 2008 and later
    one: 'MSDN resources-restartthreshold says that the default is 3.'
    other: 'KB 947712 says "the default recovery behavior has changed ... only one restart in a 15-minute period", and KB 228923 agrees.'
    decision: >-
      Restart once, because both articles describe this specific change. The MSDN page gives the default of earlier
      versions. To follow it, set `defaults: {RestartThreshold: 3}`.
    clauses: [restart-threshold, one-restart]
  - title: Whether a failed resource can be taken offline
    one: 'MS-CMRP 3.1.4.2.19 says that the call returns ERROR_RESOURCE_FAILED.'
    other: 'The page for OfflineClusterResource limits that error to Server 2008. Later, the call succeeds and the resource goes offline.'
    decision: >-
      Follow the API page from Server 2008 R2 on, because it distinguishes the releases.
    clauses: [offline-of-failed]
  - title: Whether a resource that is coming online accepts another online command
    one: 'MS-CMRP 3.1.4.1.18 and .19 say that the call fails with ERROR_INVALID_STATE in any pending state.'
    other: 'failsim rejects only a command in the opposite direction. It accepts a command in the same direction, and waits for it with /wait.'
    decision: >-
      Keep this known difference. It does not change the resource's final state, and a scenario has no other command
      that waits for a resource that is coming online automatically. On a real cluster, query the status until the
      resource is online.
    clauses: [pending-refuses]
  - title: What happens to a group that exceeds its failover threshold
    one: 'KB 197047 says that the failed resource stays offline and the group does not move.'
    other: 'TechNet cc786993 (Server 2003) says that the Cluster service "fails all other resources in the group and leaves the entire group offline".'
    decision: >-
      Follow the KB article, which is specifically about this mechanism: only the failed resource and its dependents
      are down. The TechNet page is help text for a dialog box, with one example.
    clauses: [failover-threshold]
  - title: The numeric state of an online group
    one: 'MSDN clusresgroup-state says that an online group has state 0.'
    other: 'The page for clusapi.h shows Online = 206.'
    decision: >-
      206 is a documentation error; the headers define 0. failsim shows state names, not numbers.
    clauses: [group-states]
  - title: Whether the 255-character limit applies to a key name or to the full path
    one: 'learn.microsoft.com (registry element size limits) says that the 255 characters include the full path.'
    other: 'Every real registry has longer paths, and Wine 8.0 accepts them. Wine also accepts a single name of 256 characters, which is not documented.'
    decision: >-
      Apply the limit to each name, as real registries do. Accept a name of 256 characters, because Wine does and
      CPython's winreg tests create one.
    clauses: [name-limits, limit-is-by-component, limit-errors]
  - title: Whether a checkpointed key can start with a backslash
    one: 'MSDN clusctl-resource-add-registry-checkpoint says that a leading backslash makes the call fail.'
    other: 'A Microsoft support blog (2010-06-21) shows one after /addcheckpoints:.'
    decision: >-
      The call fails. The API reference outweighs an example that might never have been run.
    clauses: [add-leading-backslash, add-leading-backslash-number]

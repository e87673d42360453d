# The fidelity ledger: one row for each clause of behaviour that the code implements (sim/failsim/report/fidelity.py).
# Checked by tests/quality/test_fidelity.py; `python sim/docs/generated.py` writes its page.

chapters:
  - title: The checkpoint engine
    clauses:
      - id: key-specified-is-saved
        statement: 'A key that is specified for a resource is checkpointed at once.'
        source: ['fact 1', 'KB 174070']
        strength: documented
        code: [failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/stories/test_engine.py::test_a_key_is_watched_then_saved_and_listed_only_when_durable
          - scenarios/checkpoint-added.yaml
      - id: listed-when-durable
        statement: 'A checkpoint enters the resource''s list only when its first image is durable.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/stories/test_engine.py::test_a_key_is_watched_then_saved_and_listed_only_when_durable
          - tests/stories/test_engine.py::test_a_first_save_that_fails_leaves_nothing_behind
        fixed: 'the other order leaves a listed key without an image after a crash, which no document describes'
      - id: restore-before-online
        statement: 'Every checkpoint of a resource is restored on the node that hosts it before the resource''s own start.'
        source: ['fact 5', 'MS-CMRP 3.1.4.3.1.21', 'MS-CMRP 3.1.4.3.1.28', 'MS-CMRP 3.1.4.3.1.29']
        strength: MUST
        code: [failsim.checkpoint.engine.before_online, failsim.cluster.resource.BringOnline]
        pins:
          - tests/stories/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
          - scenarios/restore-at-online.yaml
          - scenarios/merely-conforming.yaml
      - id: restore-whatever-obligations
        statement: 'The restore before online is made by an engine that does no more than the protocol demands.'
        source: ['MS-CMRP 3.1.4.3.1.21']
        strength: MUST
        code: [failsim.checkpoint.engine.before_online, failsim.checkpoint.obligations.CONFORMING]
        pins:
          - tests/stories/test_engine.py::test_a_merely_conforming_engine_restores_and_does_no_more
      - id: watch-while-online
        statement: 'A checkpointed key is monitored while its resource is online.'
        source: ['MS-CMRP 3.1.4.3.1.21', 'fact 5']
        strength: SHOULD
        code: [failsim.checkpoint.engine.before_online, failsim.checkpoint.obligations.Obligations]
        pins:
          - tests/stories/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
          - scenarios/merely-conforming.yaml
      - id: save-on-change
        statement: 'A change below a registered key while its resource is online is written to the checkpoint on the quorum device.'
        source: ['fact 1', 'KB 174070', 'MS-CMRP 3.1.4.3.1.21']
        strength: SHOULD
        code: [failsim.checkpoint.engine.save_on_change, failsim.driver.images.SaveOnChange]
        pins:
          - tests/stories/test_engine.py::test_the_watch_is_rearmed_before_the_key_is_read
          - scenarios/change-while-online.yaml
          - scenarios/saves-on-change.yaml
          - scenarios/saves-only-at-offline.yaml
      - id: save-at-offline
        statement: 'Before Server 2008, when a resource is brought offline, all its checkpoints are saved.'
        source: ['fact 1', 'KB 174070', 'KB 199756']
        strength: documented
        code: [failsim.checkpoint.engine.after_offline]
        pins:
          - tests/stories/test_engine.py::test_offline_stops_watching_waits_for_saves_in_flight_then_saves_all
          - scenarios/saved-at-offline.yaml
          - scenarios/saves-on-change.yaml
      - id: no-save-at-offline
        statement: 'From Server 2008 on nothing is saved at offline: what no notice has saved by then is not captured.'
        source: ['fact 178', 'fact 176', 'fact 150']
        strength: assumed
        code: [failsim.checkpoint.obligations.MONITORING]
        pins:
          - tests/stories/test_measured.py::test_under_wsfc_nothing_is_kept_by_a_save_at_offline
        set: 'engine: saves_on_offline'
      - id: watch-ends-with-its-key
        statement: 'A checkpointed key that is deleted while it is watched, and made again, is captured no more, without a word.'
        source: ['fact 150']
        strength: observed
        code: [failsim.driver.node_registries.end_watches]
        pins:
          - tests/stories/test_measured.py::test_a_key_made_anew_is_captured_no_more_and_the_next_node_gets_the_old_value
          - tests/stories/test_measured.py::test_so_does_one_that_an_imported_file_deletes_and_makes_again
      - id: watch-begins-anew
        statement: 'It is captured again once the resource has come online there anew, or its checkpoint was added anew.'
        source: ['fact 150']
        strength: assumed
        code: [failsim.checkpoint.engine.before_online, failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/stories/test_measured.py::test_it_is_captured_again_from_the_next_online_on
          - tests/stories/test_measured.py::test_a_checkpoint_that_is_added_anew_captures_what_is_there
        fixed: 'inferred: both open the key; the measurement did not try it'
      - id: watch-ends-before-2008
        statement: 'Before Server 2008 the watch ends with its key as well; the save at offline takes along what stands there.'
        source: ['fact 150', 'fact 1']
        strength: assumed
        code: [failsim.driver.node_registries.end_watches]
        pins:
          - tests/stories/test_measured.py::test_before_2008_the_save_at_offline_takes_it_along_and_a_crash_does_not
        set: 'engine: saves_on_offline'
      - id: whole-tree-is-saved
        statement: 'A save stores the whole tree of the key, not the change.'
        source: ['fact 3', 'MSDN checkpointing']
        strength: documented
        code: [failsim.checkpoint.engine.save]
        pins:
          - tests/laws/test_saves.py::test_an_image_holds_what_stood_when_its_save_started
          - scenarios/torn-transaction.yaml
      - id: tree-is-recursive
        statement: 'A checkpoint holds recursively all values and subkeys below its key.'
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
        statement: 'That overwrites a change of equal data too where the image, which nobody has read, holds something else: the fate is unknown.'
        source: ['fact 4', 'MSDN checkpointing']
        strength: documented
        code: [failsim.judge.fate.judge]
        pins:
          - tests/stories/test_offline_at_start.py::test_an_edit_that_equals_an_image_that_nobody_has_read_is_not_known
          - scenarios/unread-checkpoint.yaml
      - id: restore-replaces
        statement: 'A restore replaces the whole subtree: what was added locally vanishes.'
        source: ['fact 7', 'KB 188674', 'winreg RegRestoreKey']
        strength: observed
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_registry.py::test_a_restore_replaces_the_whole_subtree
          - scenarios/vanished-subkey.yaml
          - scenarios/resurrected-value.yaml
      - id: restore-on-the-new-node
        statement: 'At a move the tree is restored on the new node before the resource comes online there.'
        source: ['fact 5', 'MSDN checkpointing']
        strength: documented
        code: [failsim.cluster.group.MoveGroup, failsim.checkpoint.engine.before_online]
        pins:
          - scenarios/restore-at-online.yaml
          - scenarios/application-updates-itself.yaml
      - id: restore-at-restart
        statement: 'A restart after a failure is an online like any other: the checkpoints are restored first.'
        source: ['fact 5', 'MS-CMRP 3.1.4.3.1.21']
        strength: MUST
        code: [failsim.cluster.resource.Recover.restart, failsim.cluster.resource.BringOnline]
        pins:
          - scenarios/restart-after-failure.yaml
      - id: watch-after-restore
        statement: 'The watch is opened after the restore, since an open handle could make the restore fail.'
        source: ['fact 104', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.before_online]
        pins:
          - tests/stories/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
          - scenarios/edit-while-coming-online.yaml
        fixed: 'the other order makes every restore fail where the handle is open'
      - id: rearm-then-read
        statement: 'The engine arms the watch again before it reads the key, so that no change slips between.'
        source: ['fact 100', 'fact 101']
        strength: documented
        code: [failsim.checkpoint.engine.save_on_change]
        pins:
          - tests/stories/test_engine.py::test_the_watch_is_rearmed_before_the_key_is_read
          - tests/registry/test_watches.py::test_no_change_escapes_an_engine_that_rearms_before_it_reads
          - scenarios/changes-come-twice.yaml
      - id: save-latency
        statement: 'A save on change starts at once and takes a time that no document gives.'
        source: ['fact 13', 'fact 142']
        strength: assumed
        code: [failsim.driver.world.World, failsim.cluster.profile.TIMERS]
        pins:
          - scenarios/fast-crash.yaml
          - scenarios/not-yet-saved.yaml
        set: 'timing: checkpoint_save'
      - id: restore-latency
        statement: 'A restore takes a time that no document gives.'
        source: ['fact 13']
        strength: assumed
        code: [failsim.driver.world.World, failsim.cluster.profile.TIMERS]
        pins:
          - scenarios/restart-after-failure.yaml
        set: 'timing: checkpoint_restore'
      - id: changes-coalesce
        statement: 'Changes during a save lead to one more save after it.'
        source: ['fact 142', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save_on_change]
        pins:
          - tests/stories/test_engine.py::test_what_changes_during_a_save_leads_to_one_more
          - scenarios/changes-come-twice.yaml
        set: 'timing: checkpoint_save'
      - id: image-is-of-the-start
        statement: 'An image holds what stood when its save started.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save]
        pins:
          - tests/laws/test_saves.py::test_an_image_holds_what_stood_when_its_save_started
        set: 'timing: checkpoint_save'
      - id: failed-save-is-retried
        statement: 'A failed save is tried again after a while or at the next change, until the watch is closed.'
        source: ['fact 41', 'fact 142']
        strength: assumed
        code: [failsim.checkpoint.engine.save_on_change]
        pins:
          - tests/stories/test_engine.py::test_a_failing_save_is_reported_once_and_tried_until_the_watch_is_closed
          - scenarios/quorum-disk-recovers.yaml
        set: 'timing: checkpoint_retry'
      - id: failed-save-event
        statement: 'A failed save is logged as event 1080, the nearest documented one.'
        source: ['fact 41', 'KB 251284']
        strength: assumed
        code: [failsim.checkpoint.engine.log_save_failed]
        pins:
          - tests/stories/test_engine.py::test_a_save_at_offline_that_fails_is_reported_and_the_next_one_made
          - scenarios/full-quorum-disk.yaml
        fixed: 'a log entry must have a number, and no document has one for this'
      - id: failed-save-stops-nothing
        statement: 'A failing save never stops the resource.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save_on_change, failsim.checkpoint.engine.after_offline]
        pins:
          - scenarios/full-quorum-disk.yaml
          - tests/stories/test_engine.py::test_a_save_at_offline_that_fails_is_reported_and_the_next_one_made
        fixed: 'nothing is documented to fail, and stopping a service for its copy would be a new fault'
      - id: offline-waits-for-saves
        statement: 'Going offline stops the watch and waits for a save in flight before it saves.'
        source: ['fact 144', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.after_offline]
        pins:
          - tests/stories/test_engine.py::test_offline_stops_watching_waits_for_saves_in_flight_then_saves_all
        fixed: 'of two saves of one checkpoint at a time chance would decide which stays'
      - id: save-after-process-stopped
        statement: 'The save at offline is taken after the process has stopped and before the state is Offline.'
        source: ['fact 144', 'KB 174070']
        strength: assumed
        code: [failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/saved-at-offline.yaml
          - scenarios/dependent-service.yaml
        fixed: 'a process that still runs could change the key after its image was taken'
      - id: no-save-on-failure
        statement: 'When a resource fails, its checkpoints are not saved.'
        source: ['fact 73', 'fact 143']
        strength: assumed
        code: [failsim.checkpoint.engine.after_failure]
        pins:
          - tests/stories/test_engine.py::test_a_failure_saves_nothing
          - tests/stories/test_engine.py::test_an_engine_that_is_told_to_saves_on_failure
          - scenarios/saves-on-failure.yaml
        set: 'engine: saves_on_failure'
      - id: no-save-on-kill
        statement: 'Killing the cluster service or the node saves nothing.'
        source: ['fact 81', 'fact 143']
        strength: assumed
        code: [failsim.driver.nodes.stop_service]
        pins:
          - scenarios/killed-service.yaml
          - scenarios/fast-crash.yaml
        fixed: 'nobody is left who could save'
      - id: first-image-from-owner
        statement: 'The first image of a key of an offline resource, added or there when time starts, is taken from the node that owns its group.'
        source: ['fact 148', 'fact 31']
        strength: assumed
        code: [failsim.driver.cluster_commands.ChangeList, failsim.driver.run._form]
        pins:
          - tests/stories/test_engine.py::test_a_key_of_an_offline_resource_is_not_watched
          - tests/stories/test_offline_at_start.py::test_an_edit_is_undone_by_the_next_online
          - scenarios/laggard.yaml
        fixed: 'the recovery tool does the same (ClusRecHelp), and no other node is documented'
      - id: add-twice
        statement: 'Adding a key that is checkpointed already fails with ERROR_ALREADY_EXISTS.'
        source: ['fact 16', 'MSDN clusctl-resource-add-registry-checkpoint']
        strength: documented
        code: [failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/stories/test_engine.py::test_adding_twice_and_adding_nothing_are_documented_errors
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: add-absent-key
        statement: 'Adding a key that is not there fails with ERROR_FILE_NOT_FOUND.'
        source: ['fact 20', 'fact 146']
        strength: assumed
        code: [failsim.checkpoint.engine.add_checkpoint]
        pins:
          - tests/stories/test_engine.py::test_adding_twice_and_adding_nothing_are_documented_errors
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
        fixed: 'the number is opening the key''s own'
      - id: add-leading-backslash
        statement: 'A key with a leading backslash is refused.'
        source: ['fact 15', 'MSDN clusctl-resource-add-registry-checkpoint']
        strength: documented
        code: [failsim.driver.cluster_commands._list, failsim.scenario.loader.load]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/scenario/test_malformed.py::test_a_malformed_scenario_is_told_with_its_place
      - id: add-leading-backslash-number
        statement: 'That refusal is ERROR_INVALID_PARAMETER.'
        source: ['fact 15', 'fact 146']
        strength: assumed
        code: [failsim.driver.cluster_commands._list]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
        fixed: 'an error must have a number, and the page gives none'
      - id: add-accepted-when-writable
        statement: 'Adding and removing a checkpoint is accepted as long as the node that owns the group is a member.'
        source: ['fact 19', 'MS-CMRP 3.1.4.3.1.21', 'MS-CMRP 3.1.4.3.1.22']
        strength: MUST
        code: [failsim.driver.cluster_commands._list]
        pins:
          - tests/stories/test_clauses.py::test_checkpoint_commands_need_the_node_that_owns_the_group
          - scenarios/checkpoint-added.yaml
      - id: add-refused-without-owner
        statement: 'Where that node cannot be reached it is refused with ERROR_HOST_NODE_NOT_AVAILABLE.'
        source: ['fact 125']
        strength: assumed
        code: [failsim.driver.cluster_commands._list]
        pins:
          - tests/stories/test_clauses.py::test_checkpoint_commands_need_the_node_that_owns_the_group
        fixed: 'the registry that would be saved is out of reach, and no document names the number'
      - id: not-the-database
        statement: 'A key in the cluster database cannot be checkpointed.'
        source: ['fact 23', 'KB 174070']
        strength: assumed
        code: [failsim.driver.cluster_commands._list, failsim.scenario.loader.load]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/scenario/test_malformed.py::test_a_malformed_scenario_is_told_with_its_place
        fixed: 'the database is on every member already, and the number follows fact 15'
      - id: remove-unlisted
        statement: 'Removing a key that is not checkpointed fails with ERROR_FILE_NOT_FOUND.'
        source: ['fact 17', 'MS-CMRP 3.1.4.3.1.22']
        strength: documented
        code: [failsim.checkpoint.engine.remove_checkpoint]
        pins:
          - tests/stories/test_engine.py::test_a_removed_checkpoint_is_no_longer_watched
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: remove-takes-image
        statement: 'Removing a checkpoint ends its watch, its entry and its image.'
        source: ['fact 8', 'our default']
        strength: assumed
        code: [failsim.checkpoint.engine.remove_checkpoint]
        pins:
          - tests/stories/test_engine.py::test_a_removed_checkpoint_is_no_longer_watched
          - tests/crashes/test_store.py::test_an_absent_and_a_removed_checkpoint_are_not_found
          - scenarios/remove-edit-add.yaml
        fixed: 'the documents say it of deleting the resource, and an image in no list could never be used'
      - id: removed-meanwhile
        statement: 'A checkpoint removed while others are restored is neither restored nor watched.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.still_listed]
        pins:
          - tests/stories/test_engine.py::test_a_checkpoint_removed_meanwhile_is_neither_restored_nor_watched
          - tests/stories/test_engine.py::test_an_image_that_is_removed_while_it_is_read_is_not_restored
        fixed: 'a file in no list is nobody''s'
      - id: list-checkpoints
        statement: 'The list of a resource''s checkpoints can be asked for.'
        source: ['fact 18', 'MS-CMRP 3.1.4.3.1.23']
        strength: MUST
        code: [failsim.driver.listings.of_resource]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: nested-keys
        statement: 'Nested keys are allowed; each has its own image, restored in the order of file numbers.'
        source: ['fact 21', 'fact 145']
        strength: assumed
        code: [failsim.checkpoint.engine.add_checkpoint, failsim.cluster.database.listed]
        pins:
          - tests/stories/test_clauses.py::test_nested_keys_have_an_image_each_restored_in_the_order_of_their_numbers
        fixed: 'the order decides only inside an overlap, and the numbers are the one order that is stored'
      - id: shared-keys
        statement: 'Two resources that checkpoint one key roll each other''s values back.'
        source: ['fact 10', 'fact 136', 'MSDN checkpointing']
        strength: documented
        code: [failsim.checkpoint.engine.before_online]
        pins:
          - scenarios/shared-key.yaml
      - id: disk-has-no-checkpoints
        statement: 'A Physical Disk has no registry checkpoints: a scenario states none, and none is added (error 5068).'
        source: ['fact 2', 'fact 22']
        strength: assumed
        code: [failsim.scenario.loader.load, failsim.driver.cluster_commands.ask]
        pins:
          - tests/scenario/test_malformed.py::test_a_malformed_scenario_is_told_with_its_place
          - tests/stories/test_clauses.py::test_a_disk_takes_no_checkpoint
        fixed: 'the quorum resource must not depend on what lies on itself; no document decides it'
      - id: delete-deletes-checkpoints
        statement: 'Deleting a resource deletes its checkpoints and their files.'
        source: ['fact 8', 'MSDN checkpointing']
        strength: documented
        code: [failsim.driver.cluster_changes.carry_out]
        pins:
          - tests/stories/test_setup.py::test_deleting_a_resource_deletes_its_checkpoints_and_their_files
      - id: any-type
        statement: 'Checkpoints are given to Generic Service and Generic Application alike.'
        source: ['fact 2', 'KB 174070']
        strength: documented
        code: [failsim.cluster.plan.ResourceType]
        pins:
          - tests/laws/test_saves.py::test_the_engine_never_loses_an_acknowledged_save
          - scenarios/online-edit.yaml
      - id: restore-failed-event
        statement: 'A restore that fails is event 1024, in the product''s words.'
        source: ['fact 37', 'KB 316772']
        strength: documented
        code: [failsim.checkpoint.engine.log_restore_failed]
        pins:
          - tests/stories/test_engine.py::test_a_key_held_open_is_event_1024
          - scenarios/open-regedit.yaml
      - id: restore-failed-goes-on
        statement: 'After event 1024 the resource goes on to come online with what is there.'
        source: ['fact 38', 'KB 188674']
        strength: observed
        code: [failsim.checkpoint.engine.restore]
        pins:
          - tests/stories/test_engine.py::test_a_missing_image_is_event_1024_and_the_resource_goes_on
          - scenarios/open-regedit.yaml
      - id: image-missing
        statement: 'A missing or unreadable image is event 1024, and the local key is left alone.'
        source: ['fact 147', 'KB 316772']
        strength: assumed
        code: [failsim.checkpoint.engine.restore]
        pins:
          - tests/stories/test_engine.py::test_a_missing_image_is_event_1024_and_the_resource_goes_on
          - tests/crashes/test_store.py::test_an_absent_and_a_removed_checkpoint_are_not_found
        fixed: 'there is nothing that could be restored'
      - id: image-damaged
        statement: 'A damaged image is event 1024, and the last good one is restored.'
        source: ['our default', 'fact 147']
        strength: assumed
        code: [failsim.checkpoint.engine.restore, failsim.checkpoint.store.load]
        pins:
          - tests/stories/test_engine.py::test_a_damaged_image_is_said_and_the_last_good_one_used
          - scenarios/damaged-checkpoint.yaml
        fixed: 'the store keeps the image before the newest for this; the product may have none'
      - id: held-open
        statement: 'A key that another process holds open makes the restore fail.'
        source: ['fact 39', 'KB 316772', 'winreg RegRestoreKey']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key, failsim.checkpoint.engine.restore]
        pins:
          - tests/registry/test_registry.py::test_a_restore_fails_while_the_key_or_one_below_is_held_open
          - scenarios/open-regedit.yaml
      - id: stale-values-win
        statement: 'After a failed restore the next save writes the stale local values over the good image.'
        source: ['fact 131']
        strength: assumed
        code: [failsim.checkpoint.engine.after_offline, failsim.checkpoint.engine.save_on_change]
        pins:
          - scenarios/open-regedit.yaml
        set: 'engine: saves_on_offline'
      - id: key-gone-at-save
        statement: 'A checkpointed key that is gone cannot be saved, and its image stays.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.engine.save]
        pins:
          - tests/stories/test_engine.py::test_a_checkpointed_key_that_is_gone_cannot_be_saved
        fixed: 'an empty image would delete the key on every node'
      - id: saves-nothing-unregistered
        statement: 'What lies below no checkpoint is not taken along by a failover.'
        source: ['fact 134', 'KB 245211']
        strength: observed
        code: [failsim.judge.fate.judge]
        pins:
          - scenarios/key-next-door.yaml
          - scenarios/too-much-registered.yaml
      - id: same-on-every-node
        statement: 'A value below no checkpoint that is the same on every node that can own the service outlives a failover.'
        source: ['fact 49', 'KB 290651', 'KB 237541']
        strength: documented
        code: [failsim.judge.everywhere.is_everywhere]
        pins:
          - tests/judge/test_everywhere.py::test_equal_on_every_node_that_can_own_it_is_kept
      - id: restore-raises-no-save
        statement: 'The engine''s own restore raises no save, and a reg restore is not noticed.'
        source: ['fact 103', 'fact 132', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_watches.py::test_a_restore_signals_nobody
          - scenarios/reg-restore-online.yaml
          - scenarios/saved-at-offline.yaml
      - id: policy-overwrite
        statement: 'By default a restore overwrites local changes without asking.'
        source: ['fact 4', 'MSDN checkpointing']
        strength: documented
        code: [failsim.checkpoint.policy.Policy, failsim.checkpoint.engine.restore]
        pins:
          - tests/laws/test_policies.py::test_the_default_is_what_the_product_does
          - scenarios/offline-edit.yaml
      - id: policy-quarantine
        statement: 'A policy beyond the product keeps aside what a restore undoes.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.policy.reconcile, failsim.checkpoint.engine.keep_aside]
        pins:
          - tests/laws/test_policies.py::test_an_undo_file_brings_back_exactly_the_lost_edits
          - scenarios/quarantined-edit.yaml
        set: 'policy: quarantine'
      - id: policy-merge
        statement: 'A policy beyond the product merges local changes into the image first.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.policy.reconcile, failsim.checkpoint.engine.save_merged]
        pins:
          - tests/laws/test_policies.py::test_every_local_change_is_in_the_new_image_or_among_what_is_lost
          - scenarios/merged-edit.yaml
          - scenarios/merge-conflict.yaml
        set: 'policy: merge'
      - id: policy-base
        statement: 'What a node restored or saved last lies in a hive of its own right below HKLM, flushed with the rest.'
        source: ['fact 96', 'our default']
        strength: assumed
        code: [failsim.checkpoint.policy.base_key, failsim.checkpoint.engine.save_keeping_base]
        pins:
          - tests/laws/test_policies.py::test_the_library_loses_nothing_without_a_trace
        set: 'policy: merge'
  - title: The store on the quorum disk
    clauses:
      - id: folder-per-resource
        statement: 'Images lie in a folder named by the resource''s GUID below MSCS.'
        source: ['fact 26', 'TechNet cc736599']
        strength: documented
        code: [failsim.checkpoint.store.Slot, failsim.driver.quorum_disk.QuorumStore]
        pins:
          - tests/cli/test_command_line.py::test_images_are_put_into_an_empty_folder
          - tests/crashes/test_store.py::test_an_image_is_a_hive_for_ordinary_tools
      - id: file-numbers
        statement: 'Images are named 0000000N.CPT with N from 1.'
        source: ['fact 27']
        strength: documented
        code: [failsim.cluster.database.file_number, failsim.checkpoint.store.Slot]
        pins:
          - tests/cli/test_command_line.py::test_images_are_put_into_an_empty_folder
          - tests/crashes/test_store.py::test_an_image_is_a_hive_for_ordinary_tools
      - id: image-is-a-hive
        statement: 'An image is a regf hive that ordinary tools open.'
        source: ['fact 29']
        strength: assumed
        code: [failsim.checkpoint.image.encode]
        pins:
          - tests/crashes/test_store.py::test_an_image_is_a_hive_for_ordinary_tools
          - tests/hives/test_agreement.py::test_every_tool_reads_the_images_of_the_library
        fixed: 'the format is not documented, and a hive is what RegSaveKey writes'
      - id: save-is-atomic
        statement: 'A save is atomic and durable: after a crash the store holds the old or the new image whole.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.store.save]
        pins:
          - tests/crashes/test_crashes.py::test_every_crash_of
          - tests/crashes/test_sectors.py::test_every_subset_of_sectors
        fixed: 'the promise of our own store; the product''s is not documented'
      - id: last-good-image
        statement: 'Of a damaged image the last good one is used and the damaged file kept aside.'
        source: ['our default']
        strength: assumed
        code: [failsim.checkpoint.store.load]
        pins:
          - tests/crashes/test_store.py::test_the_last_good_image_is_used_and_the_damaged_one_kept_aside
          - scenarios/damaged-checkpoint.yaml
        fixed: 'the promise of our own store; the product''s is not documented'
      - id: fencing
        statement: 'An owner whose quorum disk was claimed by another node has its saves refused and stops its service.'
        source: ['fact 44', 'fact 79']
        strength: assumed
        code: [failsim.driver.quorum_disk.QuorumStore, failsim.driver.world.World]
        pins:
          - tests/crashes/test_owners.py::test_the_loser_s_cluster_service_stops
          - tests/crashes/test_owners.py::test_an_owner_that_was_overtaken_is_refused_and_told_by_whom
          - scenarios/node-that-wakes.yaml
        fixed: 'the epochs of the store stand in for the reservation; that nobody unfenced writes is documented'
      - id: no-quorum-no-save
        statement: 'Without the quorum disk there is nowhere to save to or restore from.'
        source: ['fact 90', 'KB 258078']
        strength: assumed
        code: [failsim.driver.quorum_disk.QuorumStore]
        pins:
          - scenarios/quorum-disk-gone.yaml
        fixed: 'the documents imply it'
      - id: disk-full
        statement: 'A quorum disk that refuses to be written lets saves fail.'
        source: ['fact 92', 'KB 251284']
        strength: documented
        code: [failsim.simulated.disk.QuorumDisk, failsim.checkpoint.engine.log_save_failed]
        pins:
          - scenarios/full-quorum-disk.yaml
          - scenarios/quorum-disk-recovers.yaml
      - id: one-transfer
        statement: 'The quorum disk makes one transfer at a time, first come first served.'
        source: ['our default']
        strength: assumed
        code: [failsim.simulated.disk.QuorumDisk]
        pins:
          - scenarios/not-yet-saved.yaml
          - tests/laws/test_saves.py::test_the_engine_never_loses_an_acknowledged_save
        fixed: 'the disk is one; what a transfer takes can be set'
  - title: Resources
    clauses:
      - id: resource-states
        statement: 'A resource is Online, Offline, Failed, or pending either way.'
        source: ['fact 58', 'MSDN clusresource-state']
        strength: documented
        code: [failsim.cluster.state.State]
        pins:
          - tests/laws/test_saves.py::test_a_resource_runs_on_its_owner_and_on_one_node_at_a_time
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: one-place
        statement: 'A resource is online on one node at a time, the owner of its group.'
        source: ['our default', 'fact 70']
        strength: assumed
        code: [failsim.cluster.resource.BringOnline]
        pins:
          - tests/laws/test_saves.py::test_a_resource_runs_on_its_owner_and_on_one_node_at_a_time
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
        fixed: 'it is what the product is for'
      - id: dependency-order-online
        statement: 'What a resource depends on comes online first.'
        source: ['fact 71', 'KB 171791']
        strength: documented
        code: [failsim.cluster.resource.BringOnline]
        pins:
          - tests/stories/test_clauses.py::test_dependents_are_taken_offline_with_a_failure_and_come_back_after_the_restart
          - tests/stories/test_setup.py::test_a_dependency_orders_from_the_moment_it_is_added
          - scenarios/dependent-service.yaml
      - id: offline-is-of-the-named
        statement: 'Taking a resource offline makes offline the persistent state of that resource alone, not of its dependents.'
        source: ['fact 156', 'fact 157', 'MS-CMRP 3.1.4.1.19']
        strength: documented
        code: [failsim.driver.cluster_commands._resource]
        pins:
          - tests/stories/test_as_documented.py::test_a_dependent_may_bring_back_what_somebody_took_offline
      - id: dependent-brings-its-needs
        statement: 'A dependent that comes online with its group may bring what it needs online, though somebody took that offline: documents disagree, and an unseeded run does it.'
        source: ['fact 158']
        strength: assumed
        code: [failsim.cluster.effects.MayBring]
        pins:
          - tests/stories/test_as_documented.py::test_a_dependent_may_bring_back_what_somebody_took_offline
        fixed: 'a sweep draws both, a check explores both'
      - id: disabled-service
        statement: 'A Generic Service whose key says Start 4 on its node does not start: error 1058, and the resource fails.'
        source: ['KB 290651']
        strength: documented
        code: [failsim.cluster.application.disabled]
        pins:
          - tests/stories/test_as_documented.py::test_a_disabled_service_does_not_start
      - id: dependency-order-offline
        statement: 'Taking a resource offline takes its dependents offline first.'
        source: ['fact 71', 'page learn.microsoft.com/powershell/module/failoverclusters/stop-clusterresource']
        strength: documented
        code: [failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/dependent-service.yaml
          - tests/stories/test_setup.py::test_a_dependency_orders_from_the_moment_it_is_added
      - id: dependency-in-group
        statement: 'A resource depends on resources of its own group only.'
        source: ['fact 71', 'KB 171791']
        strength: documented
        code: [failsim.scenario.loader.load, failsim.cluster.setup.AddDependency]
        pins:
          - tests/scenario/test_malformed.py::test_a_malformed_scenario_is_told_with_its_place
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: failed-dependency
        statement: 'When a resource fails its dependents are taken offline, and brought back after its restart.'
        source: ['fact 71', 'KB 171791']
        strength: documented
        code: [failsim.cluster.resource.Recover]
        pins:
          - tests/stories/test_clauses.py::test_dependents_are_taken_offline_with_a_failure_and_come_back_after_the_restart
      - id: online-time
        statement: 'A resource takes a time to come online.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.resource.BringOnline]
        pins:
          - scenarios/edit-while-coming-online.yaml
        set: 'timing: resource_online'
      - id: offline-time
        statement: 'A resource takes a time to go offline.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/dependent-service.yaml
        set: 'timing: resource_offline'
      - id: looks-alive
        statement: 'The Resource Monitor asks LooksAlive every 5 s and finds a process that has died.'
        source: ['fact 63', 'MSDN resource-types-looksalivepollinterval']
        strength: documented
        code: [failsim.cluster.resource.PollResource]
        pins:
          - scenarios/restart-after-failure.yaml
          - tests/laws/test_beats.py::test_the_library_is_the_same_with_every_beat_simulated
      - id: poll-interval-of-type
        statement: 'A poll interval of 0xFFFFFFFF on a resource is the resource type''s.'
        source: ['fact 63']
        strength: documented
        code: [failsim.driver.polls.poll]
        pins:
          - tests/stories/test_setup.py::test_properties_that_are_set_while_it_runs_act
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: is-alive
        statement: 'IsAlive asks more closely every 60 s, and finds a process that hangs.'
        source: ['fact 63', 'MSDN resource-types-isalivepollinterval']
        strength: documented
        code: [failsim.cluster.resource.PollResource, failsim.cluster.conditions.Unwell]
        pins:
          - scenarios/hung-service.yaml
      - id: hung-looks-alive
        statement: 'A process that hangs is there, and content LooksAlive.'
        source: ['fact 62', 'fact 63']
        strength: assumed
        code: [failsim.cluster.conditions.ProcessGone]
        pins:
          - scenarios/hung-service.yaml
        fixed: 'what a hang is to LooksAlive is the resource DLL''s own matter'
      - id: pending-timeout
        statement: 'A pending resource that reports nothing for PendingTimeout (180 s) is terminated, and has failed.'
        source: ['fact 64', 'MSDN resources-pendingtimeout']
        strength: documented
        code: [failsim.cluster.resource.BringOnline, failsim.cluster.resource.TakeOffline]
        pins:
          - scenarios/pending-timeout.yaml
      - id: pending-reports-nothing
        statement: 'A process reports nothing while it comes online or goes offline, so that the timeout is a cap on the whole.'
        source: ['fact 64']
        strength: assumed
        code: [failsim.cluster.resource.BringOnline, failsim.cluster.state.Process]
        pins:
          - scenarios/pending-timeout.yaml
        set: 'timing: pending_timeout'
      - id: restart-delay
        statement: 'A restart waits for RestartDelay, which before Server 2012 is none.'
        source: ['fact 66', 'MSDN resources-restartdelay']
        strength: documented
        code: [failsim.cluster.resource.Recover.restart]
        pins:
          - tests/stories/test_clauses.py::test_a_restart_waits_for_its_delay
      - id: retry-period
        statement: 'A resource that stays failed is tried again after RetryPeriodOnFailure, if one is set.'
        source: ['fact 66', 'MSDN resources-retryperiodonfailure']
        strength: documented
        code: [failsim.cluster.resource.Recover.retry]
        pins:
          - tests/stories/test_clauses.py::test_a_resource_that_stays_failed_is_tried_again_where_that_is_set
      - id: retry-never
        statement: 'Before Server 2008 a resource that stays failed is never tried again, unless that is set.'
        source: ['KB 228923']
        strength: documented
        code: [failsim.cluster.properties.resource_default]
        pins:
          - tests/stories/test_clauses.py::test_a_resource_that_stays_failed_is_tried_again_where_that_is_set
          - scenarios/ping-pong.yaml
      - id: application-needs
        statement: 'A process reads its keys at its start, and dies of a value that does not fit.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.application.Need]
        pins:
          - scenarios/ping-pong.yaml
        set: 'scenario: needs'
      - id: application-reads-always
        statement: 'A process that reads its keys at each change dies as soon as one is wrong.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.application.Reads]
        pins:
          - scenarios/ping-pong-cured.yaml
        set: 'scenario: reads'
      - id: restart-action
        statement: 'RestartAction is none, restart, or restart and then fail the group over, which is the default.'
        source: ['fact 65', 'MSDN resources-restartaction']
        strength: documented
        code: [failsim.cluster.resource.Recover]
        pins:
          - tests/stories/test_setup.py::test_properties_that_are_set_while_it_runs_act
          - scenarios/restart-after-failure.yaml
      - id: restart-threshold
        statement: 'A resource is restarted RestartThreshold times (3) within RestartPeriod (900 s), then its group fails over.'
        source: ['fact 65', 'MSDN resources-restartthreshold', 'MSDN resources-restartperiod']
        strength: documented
        code: [failsim.cluster.resource.Recover, failsim.cluster.resource.LetFailureLapse, failsim.cluster.properties.resource_default]
        pins:
          - tests/stories/test_clauses.py::test_three_restarts_and_the_fourth_failure_moves_the_group
      - id: one-restart
        statement: 'From Server 2008 on it is restarted once within that time.'
        source: ['KB 947712', 'KB 228923']
        strength: documented
        code: [failsim.cluster.profiles.wsfc.WSFC]
        pins:
          - tests/stories/test_clauses.py::test_from_2008_on_the_second_failure_moves_the_group
      - id: threshold-before-group
        statement: 'A group fails over only when one resource has used up its threshold and affects the group.'
        source: ['fact 68', 'KB 197047']
        strength: documented
        code: [failsim.cluster.resource.Recover.fail_over]
        pins:
          - tests/stories/test_clauses.py::test_three_restarts_and_the_fourth_failure_moves_the_group
          - tests/stories/test_setup.py::test_properties_that_are_set_while_it_runs_act
      - id: initiate-failure
        statement: 'Initiate Failure fails a resource at once.'
        source: ['fact 68', 'KB 197047']
        strength: documented
        code: [failsim.driver.cluster_commands._resource]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/stories/test_setup.py::test_a_failing_resource_does_not_drive_its_group_to_a_node_that_may_not_host_it
      - id: fail-online-only
        statement: 'Initiate Failure of a resource that is not online is refused with ERROR_RESMON_INVALID_STATE.'
        source: ['MS-CMRP 3.1.4.1.17', 'fact 125']
        strength: MUST
        code: [failsim.driver.cluster_commands._resource]
        pins:
          - tests/stories/test_clauses.py::test_only_what_is_online_can_be_failed
          - tests/stories/test_clauses.py::test_what_is_on_its_way_refuses_the_way_back
      - id: offline-of-failed
        statement: 'Taking a failed resource offline is answered with ERROR_RESOURCE_FAILED, and it is not brought online any more.'
        source: ['MS-CMRP 3.1.4.1.19']
        strength: MUST
        code: [failsim.driver.cluster_commands._resource]
        pins:
          - tests/stories/test_clauses.py::test_a_failed_resource_that_is_taken_offline_is_left_alone
      - id: stays-failed
        statement: 'Until its whole group goes offline or moves, or it is brought online, it stays Failed.'
        source: ['MS-CMRP 3.1.4.1.19']
        strength: assumed
        code: [failsim.driver.cluster_commands._resource]
        pins:
          - tests/stories/test_clauses.py::test_a_failed_resource_that_is_taken_offline_is_left_alone
        fixed: 'only a successful completion is said to end in Offline'
      - id: event-1069
        statement: 'A resource that fails is event 1069.'
        source: ['fact 45', 'page learn.microsoft.com/windows-server/failover-clustering/system-events']
        strength: documented
        code: [failsim.cluster.resource.HandleFailure]
        pins:
          - tests/stories/test_clauses.py::test_a_failure_is_told_in_the_words_of_its_generation
          - scenarios/restart-after-failure.yaml
          - scenarios/saves-on-failure.yaml
      - id: event-1254
        statement: 'A group that has failed over too often is event 1254.'
        source: ['fact 45', 'page learn.microsoft.com/windows-server/failover-clustering/system-events']
        strength: documented
        code: [failsim.cluster.resource.Recover.fail_over]
        pins:
          - tests/stories/test_clauses.py::test_a_failure_is_told_in_the_words_of_its_generation
      - id: event-1254-before-2008
        statement: 'It is the same number before Server 2008.'
        source: ['fact 45']
        strength: assumed
        code: [failsim.cluster.resource.Recover.fail_over]
        pins:
          - tests/stories/test_clauses.py::test_a_failure_is_told_in_the_words_of_its_generation
          - scenarios/ping-pong.yaml
        fixed: 'a log entry must have a number, and no document of that generation has one'
      - id: by-command-stays-offline
        statement: 'A resource taken offline by command stays offline across moves and failovers.'
        source: ['fact 156', 'fact 157', 'MS-CMRP 3.1.4.1.19']
        strength: documented
        code: [failsim.cluster.group.OnlineGroup]
        pins:
          - scenarios/stranded.yaml
          - scenarios/stranded-then-lost.yaml
      - id: properties
        statement: 'Common and private properties have their documented names, and are numbers or texts.'
        source: ['fact 61', 'fact 62', 'MSDN generic-service-private-properties']
        strength: documented
        code: [failsim.cluster.database.COMMON, failsim.cluster.database.PRIVATE]
        pins:
          - tests/scenario/test_malformed.py::test_a_malformed_scenario_is_told_with_its_place
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: property-range
        statement: 'A property beyond its documented range is refused.'
        source: ['fact 65', 'fact 67']
        strength: documented
        code: [failsim.scenario.cluster_exe.property_value]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: property-defaults
        statement: 'Properties that nobody has set are shown with their documented defaults.'
        source: ['fact 63', 'fact 64', 'fact 65', 'fact 66', 'fact 67']
        strength: documented
        code: [failsim.driver.listings.of_resource, failsim.driver.listings.of_group, failsim.cluster.properties.resource_default, failsim.cluster.properties.group_default]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: service-name
        statement: 'The service of a Generic Service is named by ServiceName.'
        source: ['fact 61', 'MSDN generic-service-private-properties']
        strength: documented
        code: [failsim.cluster.plan.ClusterPlan.service_name]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - scenarios/started-by-hand.yaml
      - id: service-of-sql-server
        statement: 'An instance of SQL Server runs as MSSQLSERVER or MSSQL$INSTANCE, its agent as SQLSERVERAGENT or SQLAgent$INSTANCE.'
        source: ['fact 188']
        strength: documented
        code: [failsim.history.resource_types.service_of]
        pins:
          - tests/stories/test_resource_types.py::test_the_service_of_an_instance_is_stopped_behind_the_clusters_back
      - id: other-types
        statement: 'Types other than a disk and a Generic Application come and go like a Generic Service.'
        source: ['fact 187', 'our default']
        strength: assumed
        code: [failsim.history.resource_types.ResourceType]
        pins:
          - tests/stories/test_resource_types.py::test_every_type_of_the_product_comes_and_goes
        set: 'scenario: type'
      - id: started-by-hand
        statement: 'A service started from the Services panel runs on local values, and the cluster does not know of it.'
        source: ['fact 53', 'fact 140', 'KB 188674', 'KB 238063']
        strength: documented
        code: [failsim.driver.cluster_commands._service, failsim.scenario.net_exe.parse]
        pins:
          - scenarios/started-by-hand.yaml
      - id: delete-online
        statement: 'An online resource cannot be deleted, and says so by ERROR_IO_PENDING.'
        source: ['fact 72', 'KB 258629']
        strength: observed
        code: [failsim.cluster.setup.DeleteResource]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: add-dependency-online
        statement: 'A dependency is not added to a resource that is online or coming online.'
        source: ['MS-CMRP 3.1.4.1.20', 'MSDN addclusterresourcedependency']
        strength: documented
        code: [failsim.cluster.setup.AddDependency]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/stories/test_setup.py::test_a_dependency_orders_from_the_moment_it_is_added
      - id: remove-dependency-online
        statement: 'A dependency is removed only while both resources are Offline or Failed.'
        source: ['MS-CMRP 3.1.4.1.21']
        strength: documented
        code: [failsim.cluster.setup.RemoveDependency]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: change-group-same-node
        statement: 'A resource changes its group only where both groups are on the same node.'
        source: ['MSDN clusresource-changeresourcegroup']
        strength: documented
        code: [failsim.cluster.setup.ChangeGroup]
        pins:
          - tests/stories/test_setup.py::test_a_resource_follows_the_group_it_was_moved_to_with_its_whole_tree
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
  - title: Groups
    clauses:
      - id: group-states
        statement: 'A group is shown as Online, Offline, Partially Online, Failed or pending.'
        source: ['fact 59', 'fact 119', 'TechNet cc783967']
        strength: documented
        code: [failsim.driver.listings.group_word]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: group-moves-whole
        statement: 'A group moves as a whole: offline on the one node with saves, online on the other with restores.'
        source: ['fact 5', 'MSDN checkpointing']
        strength: documented
        code: [failsim.cluster.group.MoveGroup]
        pins:
          - scenarios/application-updates-itself.yaml
          - tests/stories/test_setup.py::test_a_group_has_moved_when_it_is_online_again
      - id: preferred-owners
        statement: 'A group''s list is its preferred owners, then the other nodes by their numbers; a move without a node goes to the first.'
        source: ['fact 69', 'KB 299631', 'MSDN clusresgroup-move']
        strength: documented
        code: [failsim.cluster.state.Cluster.best_owner]
        pins:
          - tests/stories/test_setup.py::test_preferred_owners_that_are_set_are_preferred
      - id: next-owner
        statement: 'After a failure of its own it goes to the next node of that list, and round to the first; with preferred owners after its node''s as well.'
        source: ['KB 299631', 'page blogs.msdn.microsoft.com/clustering/2008/10/14/preferred-owners-in-a-cluster']
        strength: documented
        code: [failsim.cluster.state.Cluster.best_owner, failsim.cluster.state.Cluster.heir]
        pins:
          - tests/stories/test_clauses.py::test_a_group_that_fails_goes_from_node_to_node
          - tests/reference/test_reference.py::test_the_reference_agrees
      - id: random-owner
        statement: 'Without preferred owners it goes to any node that is up, by chance, when its node fails or when it is moved and nobody says where to.'
        source: ['fact 152', 'fact 153', 'KB 299631']
        strength: documented
        code: [failsim.cluster.state.Cluster.by_chance]
        pins:
          - tests/stories/test_owners.py::test_without_preferred_owners_it_is_any_node_that_is_up
          - tests/stories/test_owners.py::test_a_move_whose_preferred_owners_are_all_down_goes_to_any_other
      - id: random-owner-when-service-stops
        statement: 'So it does when the cluster service of its node is stopped, and before Server 2003.'
        source: ['fact 152', 'fact 154', 'fact 164']
        strength: assumed
        code: [failsim.cluster.node.LeaveCluster, failsim.cluster.state.Cluster.by_chance]
        pins:
          - tests/stories/test_owners.py::test_without_preferred_owners_it_is_any_node_that_is_up
        set: 'scenario: preferred_owners'
      - id: possible-owners
        statement: 'A resource goes to its possible owners only.'
        source: ['fact 70', 'KB 197047']
        strength: documented
        code: [failsim.cluster.state.Cluster.may_host]
        pins:
          - tests/stories/test_setup.py::test_a_group_goes_to_possible_owners_only
      - id: no-possible-owner
        statement: 'Where no possible owner is active a resource is hosted elsewhere and remains Offline.'
        source: ['MS-CMRP 3.1.4.1.25', 'fact 70']
        strength: MUST
        code: [failsim.cluster.state.Cluster.heir, failsim.cluster.resource.BringOnline]
        pins:
          - tests/stories/test_setup.py::test_where_no_possible_owner_is_left_a_resource_stays_offline
      - id: move-to-no-owner
        statement: 'A move to a node that is no possible owner is refused.'
        source: ['MS-CMRP 3.1.4.1.53']
        strength: SHOULD
        code: [failsim.driver.cluster_commands._move]
        pins:
          - tests/stories/test_setup.py::test_a_group_goes_to_possible_owners_only
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: move-to-no-owner-number
        statement: 'That refusal is ERROR_HOST_NODE_NOT_RESOURCE_OWNER.'
        source: ['fact 125']
        strength: assumed
        code: [failsim.driver.cluster_commands._move]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
        fixed: 'an error must have a number, and the section gives none'
      - id: failover-threshold
        statement: 'A group fails over FailoverThreshold times (10) within FailoverPeriod (6 h), then it is left failed.'
        source: ['fact 67', 'SDK98 cluprops_3t2r', 'SDK98 cluprops_4n03']
        strength: documented
        code: [failsim.cluster.resource.Recover.fail_over, failsim.cluster.resource.LetFailoverLapse, failsim.cluster.properties.failover_threshold]
        pins:
          - tests/stories/test_clauses.py::test_a_group_beyond_its_threshold_is_left_failed
          - tests/stories/test_setup.py::test_properties_that_are_set_while_it_runs_act
          - scenarios/ping-pong.yaml
      - id: target-gone
        statement: 'A group whose target went down while it went offline comes online where it was.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.group.MoveGroup]
        pins:
          - tests/stories/test_clauses.py::test_a_group_whose_target_dies_meanwhile_comes_online_where_it_was
        fixed: 'somebody must host the group, and the old owner is there'
      - id: no-failback
        statement: 'Of itself a group does not fail back.'
        source: ['fact 69', 'MSDN groups-autofailbacktype']
        strength: documented
        code: [failsim.cluster.properties.group_default, failsim.cluster.group.FailBack]
        pins:
          - tests/stories/test_clauses.py::test_a_group_fails_back_only_where_it_is_told_to
      - id: failback
        statement: 'With AutoFailbackType 1 a group returns to a preferred owner that has come back.'
        source: ['fact 69', 'KB 197047', 'MSDN groups-autofailbacktype']
        strength: documented
        code: [failsim.cluster.group.FailBack]
        pins:
          - tests/stories/test_clauses.py::test_a_group_fails_back_only_where_it_is_told_to
          - scenarios/failback-in-change.yaml
      - id: failback-window
        statement: 'It returns between the hours of its failback window; both must be set, or there is none.'
        source: ['fact 69', 'MSDN groups-failbackwindowstart']
        strength: documented
        code: [failsim.cluster.properties.failback_window, failsim.cluster.group.FailBack]
        pins:
          - tests/stories/test_clauses.py::test_half_a_failback_window_is_none
          - scenarios/failback-in-change.yaml
      - id: failback-joins-only
        statement: 'Only a node that joins brings groups back, not one that is resumed.'
        source: ['fact 69']
        strength: assumed
        code: [failsim.cluster.group.FailBack]
        pins:
          - tests/stories/test_clauses.py::test_a_node_that_is_resumed_brings_no_group_back
        set: 'property: AutoFailbackType'
      - id: delete-group
        statement: 'A group that has resources is not deleted.'
        source: ['MS-CMRP 3.1.4.1.44']
        strength: documented
        code: [failsim.cluster.setup.DeleteGroup]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: create-group-owner
        statement: 'A new group is owned by the node where the command was typed.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.setup.CreateGroup]
        pins:
          - tests/stories/test_setup.py::test_a_group_that_is_made_takes_resources_and_fails_over
        set: 'scenario: on'
  - title: Nodes, membership, quorum
    clauses:
      - id: node-states
        statement: 'A node is Up, Down, Paused or Joining.'
        source: ['fact 60', 'MSDN clusnode-state']
        strength: documented
        code: [failsim.cluster.state.NodeState]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - scenarios/graceful-stop.yaml
      - id: paused-hosts-nothing-new
        statement: 'A paused node is an active member that takes no groups as long as another node can.'
        source: ['fact 60', 'MSDN clusnode-state', 'MS-CMRP 3.1.4.1.70']
        strength: MUST
        code: [failsim.cluster.state.Cluster.is_paused, failsim.cluster.state.Cluster.best_owner]
        pins:
          - tests/stories/test_clauses.py::test_a_paused_node_keeps_what_it_has_and_takes_nothing_new
      - id: drained-node
        statement: 'Suspend-ClusterNode -Drain moves the groups of the node that it pauses.'
        source: ['page learn.microsoft.com/powershell/module/failoverclusters/suspend-clusternode']
        strength: documented
        code: [failsim.driver.cluster_commands._drain]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: drained-groups-return
        statement: 'Resume-ClusterNode -Failback returns the groups that were drained from the node: at once, or as each is set to.'
        source: ['fact 160']
        strength: documented
        code: [failsim.driver.cluster_commands._returning]
        pins:
          - tests/stories/test_as_documented.py::test_drained_groups_return_when_they_are_told_to
      - id: drained-groups-stay
        statement: 'Without -Failback they stay where they are.'
        source: ['fact 160']
        strength: assumed
        code: [failsim.driver.cluster_commands._returning]
        pins:
          - tests/stories/test_as_documented.py::test_drained_groups_return_when_they_are_told_to
        set: 'scenario: Resume-ClusterNode -Failback'
      - id: drain-from-2012
        statement: 'Nodes are drained from Server 2012 on.'
        source: ['fact 162']
        strength: documented
        code: [failsim.driver.cluster_commands._node]
        pins:
          - tests/stories/test_as_documented.py::test_server_2008_r2_drains_no_node
      - id: paused-last-resort
        statement: 'Where only paused nodes are left one of them takes the groups of a node that is gone, and keeps them offline.'
        source: ['MS-CMRP 3.1.4.1.70']
        strength: MUST
        code: [failsim.cluster.state.Cluster.keeper, failsim.cluster.group.OnlineGroup]
        pins:
          - tests/stories/test_clauses.py::test_a_paused_node_takes_what_nobody_else_can_and_keeps_it_offline
          - tests/laws/test_membership.py::test_a_group_that_nobody_can_host_waits_for_somebody_who_can
      - id: paused-until-resumed
        statement: 'Such a group comes online as soon as its node is resumed, or another one can host it.'
        source: ['MS-CMRP 3.1.4.1.18', 'fact 60']
        strength: assumed
        code: [failsim.cluster.conditions.HasHost]
        pins:
          - tests/stories/test_clauses.py::test_a_paused_node_takes_what_nobody_else_can_and_keeps_it_offline
        fixed: 'the cluster has to maintain what shall be online; when it tries is not documented'
      - id: paused-nothing-online
        statement: 'On a paused node nothing comes online: a group is refused with ERROR_SHARING_PAUSED.'
        source: ['MS-CMRP 3.1.4.1.50', 'MS-CMRP 3.1.4.1.70', 'MSDN pauseclusternode']
        strength: MUST
        code: [failsim.driver.cluster_commands._group, failsim.cluster.resource.BringOnline]
        pins:
          - tests/stories/test_clauses.py::test_nothing_comes_online_on_a_paused_node
      - id: paused-nothing-online-number
        statement: 'There a single resource is refused with the same number.'
        source: ['MS-CMRP 3.1.4.1.70']
        strength: assumed
        code: [failsim.driver.cluster_commands._resource]
        pins:
          - tests/stories/test_clauses.py::test_nothing_comes_online_on_a_paused_node
        fixed: 'an error must have a number, and the section gives none'
      - id: paused-failure-moves
        statement: 'What fails on a paused node is not restarted there: its group moves at once, where RestartAction lets it.'
        source: ['MS-CMRP 3.1.4.1.70']
        strength: assumed
        code: [failsim.cluster.resource.Recover]
        pins:
          - tests/stories/test_clauses.py::test_nothing_comes_online_on_a_paused_node
        set: 'property: RestartAction'
      - id: paused-persists
        statement: 'A paused node is still paused after a restart.'
        source: ['MSDN clusnode-pause', 'MSDN pauseclusternode']
        strength: documented
        code: [failsim.cluster.state.Node.as_member, failsim.cluster.node.StartService]
        pins:
          - tests/stories/test_clauses.py::test_a_paused_node_is_still_paused_after_a_restart
      - id: heartbeat
        statement: 'Nodes send a heartbeat every 1.2 s, from every interface to every interface.'
        source: ['fact 74', 'KB 892422']
        strength: documented
        code: [failsim.cluster.membership.HearNode, failsim.cluster.profile.TIMERS]
        pins:
          - tests/laws/test_beats.py::test_the_sixth_heartbeat_missed_is_the_one_that_counts
          - tests/laws/test_membership.py::test_two_heartbeats_missed_on_one_network_are_reported_and_nothing_else
      - id: network-roles
        statement: 'Nodes speak to each other over internal and mixed networks; one for clients is only monitored.'
        source: ['KB 892422']
        strength: documented
        code: [failsim.cluster.network.Role]
        pins:
          - tests/laws/test_membership.py::test_a_node_is_missed_on_all_networks_between_nodes
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: communication-lost
        statement: 'Two heartbeats missed on one network are event 1123, one that is heard again is 1122.'
        source: ['fact 44', 'fact 74', 'KB 892422']
        strength: documented
        code: [failsim.cluster.membership.HearNode.report]
        pins:
          - tests/laws/test_membership.py::test_two_heartbeats_missed_on_one_network_are_reported_and_nothing_else
          - scenarios/one-network-of-two.yaml
      - id: unnamed-network
        statement: 'A cluster whose networks are not stated has one, for everything, of which nothing is reported.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.plan.ClusterPlan.reports_networks]
        pins:
          - scenarios/checkpoint-added.yaml
        set: 'scenario: networks'
      - id: node-removed
        statement: 'A node that a regroup removes is event 1135 on those who are left.'
        source: ['fact 44', 'KB 892422']
        strength: documented
        code: [failsim.cluster.membership.go_on]
        pins:
          - scenarios/heard-by-nobody.yaml
      - id: heartbeats-missed
        statement: 'Six heartbeats missed on all networks between nodes are a node presumed dead, and regroup starts.'
        source: ['fact 74', 'KB 892422']
        strength: documented
        code: [failsim.cluster.conditions.may_regroup, failsim.cluster.profile.COUNTS]
        pins:
          - tests/laws/test_beats.py::test_the_sixth_heartbeat_missed_is_the_one_that_counts
          - tests/laws/test_membership.py::test_a_node_is_missed_on_all_networks_between_nodes
          - scenarios/change-while-online.yaml
      - id: late-heartbeats
        statement: 'Heartbeats that are all late by the same time are noticed by the gap at the start alone.'
        source: ['fact 74']
        strength: assumed
        code: [failsim.driver.membership_effects.Delay]
        pins:
          - tests/laws/test_membership.py::test_a_delay_is_noticed_by_the_gap_at_its_start
        set: 'scenario: network-loss'
      - id: regroup-stages
        statement: 'A regroup goes through activate, closing, pruning, cleanup 1, cleanup 2 and stabilized.'
        source: ['fact 76', 'page Vogels et al., FTCS 1998']
        strength: documented
        code: [failsim.cluster.membership.Regroup, failsim.cluster.membership.GoOn]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: regroup-activate-time
        statement: 'To say that a member is missed takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
        set: 'timing: regroup_activate'
      - id: regroup-closing-time
        statement: 'To learn who else takes part in a regroup takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
        set: 'timing: regroup_closing'
      - id: regroup-pruning-time
        statement: 'To choose who goes on takes no time beside the arbitration.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
        set: 'timing: regroup_pruning'
      - id: regroup-cleanup-1-time
        statement: 'The first clean-up of a regroup takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
        set: 'timing: regroup_cleanup_1'
      - id: regroup-cleanup-2-time
        statement: 'The second clean-up of a regroup takes no time.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.generation.STAGES]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
        set: 'timing: regroup_cleanup_2'
      - id: survivors-connected
        statement: 'The survivors of a regroup hear each other, both ways; whoever is pruned withdraws.'
        source: ['fact 76', 'page Vogels et al., FTCS 1998']
        strength: documented
        code: [failsim.cluster.regroup.sides]
        pins:
          - tests/laws/test_membership.py::test_survivors_hear_each_other_and_no_node_survives_twice
          - tests/laws/test_membership.py::test_whoever_is_not_heard_is_pruned_though_it_hears
          - scenarios/heard-by-nobody.yaml
      - id: pruning-choice
        statement: 'Of the sets that hear each other the owner''s goes on, then the largest, then the first by the plan.'
        source: ['fact 76']
        strength: assumed
        code: [failsim.cluster.regroup.pruned_to]
        pins:
          - tests/laws/test_membership.py::test_the_owner_of_the_disk_survives
          - tests/laws/test_membership.py::test_pruning_leaves_as_many_as_it_can
        fixed: 'that the owner is among the survivors is documented; how the rest is chosen is not'
      - id: put-out-by-a-newer-view
        statement: 'A node that hears a member of a cluster that it was put out of stops its cluster service.'
        source: ['fact 76', 'our default']
        strength: assumed
        code: [failsim.cluster.state.Cluster.outcasts]
        pins:
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
        fixed: 'at most one view may be active; how the product tells the loser is not documented'
      - id: survivors-hold-quorum
        statement: 'The survivors of a regroup contain the quorum owner.'
        source: ['fact 76', 'page Vogels et al., FTCS 1998']
        strength: documented
        code: [failsim.cluster.quorum.decides]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
          - scenarios/split-brain-avoided.yaml
      - id: survivors-take-groups
        statement: 'The survivors take the groups of a node that is gone, and bring them online.'
        source: ['fact 81', 'KB 257901']
        strength: documented
        code: [failsim.cluster.membership.TakeGroup]
        pins:
          - scenarios/change-while-online.yaml
          - scenarios/killed-service.yaml
          - tests/laws/test_membership.py::test_a_group_that_nobody_can_host_waits_for_somebody_who_can
      - id: reservation-held
        statement: 'A reservation is held by one node, others are refused; a bus reset breaks it, leaving in order releases it.'
        source: ['fact 77', 'KB 309186']
        strength: documented
        code: [failsim.driver.membership_effects.PERFORMERS]
        pins:
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/disk-ignores-reservations.yaml
      - id: challenge-waits
        statement: 'A challenger resets the bus, waits 10 s, and then tries to reserve.'
        source: ['fact 78', 'page microsoft.public.windows.server.clustering 2004-07-14']
        strength: documented
        code: [failsim.cluster.quorum.challenge]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/split-brain-avoided.yaml
      - id: wait-begins-anew
        statement: 'A challenger into whose wait somebody else resets the bus begins it anew.'
        source: ['fact 77', 'our default']
        strength: assumed
        code: [failsim.cluster.quorum.challenge]
        pins:
          - tests/laws/test_membership.py::test_a_challenger_whose_wait_is_broken_into_waits_anew
        set: 'timing: arbitration_wait'
      - id: reservation-renewed
        statement: 'The owner of the quorum disk renews its reservation every 3 s, also after a bus reset.'
        source: ['fact 78', 'page microsoft.public.windows.server.clustering 2004-07-14']
        strength: documented
        code: [failsim.cluster.membership.RenewReservation]
        pins:
          - tests/laws/test_beats.py::test_what_is_mended_before_the_next_renewal_was_never_noticed
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/quorum-disk-gone.yaml
      - id: reservation-lost
        statement: 'An owner that cannot renew stops, and so do the cluster services.'
        source: ['fact 79', 'fact 80', 'KB 169414']
        strength: documented
        code: [failsim.cluster.membership.renew]
        pins:
          - scenarios/quorum-disk-gone.yaml
          - tests/laws/test_beats.py::test_what_is_mended_before_the_next_renewal_was_never_noticed
      - id: slow-owner-loses
        statement: 'An owner that stood still loses the disk, and its service stops when it goes on.'
        source: ['fact 79', 'TechNet cc962262']
        strength: documented
        code: [failsim.driver.nodes.thaw, failsim.cluster.membership.RenewLate]
        pins:
          - scenarios/node-that-wakes.yaml
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: loser-withdraws
        statement: 'The loser of arbitration withdraws by stopping its cluster service.'
        source: ['fact 80', 'KB 176320']
        strength: documented
        code: [failsim.cluster.membership.GoOn]
        pins:
          - scenarios/split-brain-avoided.yaml
          - scenarios/wrong-side.yaml
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
      - id: take-after-withdrawal
        statement: 'From 2000 on the others take the loser''s groups in a partition only after it has withdrawn.'
        source: ['fact 76', 'our default']
        strength: assumed
        code: [failsim.cluster.conditions.Gone]
        pins:
          - tests/quality/test_planted_membership.py::test_a_planted_mistake_is_found
          - scenarios/wrong-side.yaml
        set: 'timing: arbitration_wait'
      - id: overlap
        statement: 'On NT 4.0 the owner of the quorum disk brings all groups online at once, while the other node still runs its own.'
        source: ['fact 167', 'KB 289863']
        strength: documented
        code: [failsim.cluster.conditions.Gone]
        pins:
          - tests/stories/test_as_documented.py::test_on_nt_4_two_nodes_run_a_service_until_the_loser_withdraws
      - id: winner-takes-all
        statement: 'A challenger that is granted the disk takes all groups at once, whoever still runs them.'
        source: ['fact 78', 'page microsoft.public.windows.server.clustering 2004-07-14']
        strength: documented
        code: [failsim.cluster.state.Cluster.goes_on_apart]
        pins:
          - scenarios/disk-ignores-reservations.yaml
      - id: join-or-form
        statement: 'A cluster service that starts joins the members, or else arbitrates for the quorum disk and forms.'
        source: ['fact 83', 'KB 217147']
        strength: documented
        code: [failsim.cluster.node.StartService]
        pins:
          - scenarios/quorum-disk-gone.yaml
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
      - id: neither-join-nor-form
        statement: 'A service that can neither join nor form is event 1009, and stops.'
        source: ['fact 42', 'KB 251284']
        strength: documented
        code: [failsim.cluster.node.StartService.form]
        pins:
          - tests/stories/test_clauses.py::test_a_service_that_can_neither_join_nor_form_says_so_and_stops
      - id: join-after-removal
        statement: 'A node that returns before the others have removed it joins only after they have.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.node.StartService, failsim.cluster.conditions.MayJoin]
        pins:
          - tests/reference/test_reference.py::test_the_reference_agrees
        set: 'timing: heartbeats_missed'
      - id: boot-time
        statement: 'A node takes a time to boot.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.node.Boot]
        pins:
          - scenarios/fast-crash.yaml
        set: 'timing: node_boot'
      - id: service-start-time
        statement: 'A cluster service takes a time to start.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.node.StartService]
        pins:
          - scenarios/quorum-disk-gone.yaml
        set: 'timing: service_start'
      - id: graceful-stop
        statement: 'Stopping the cluster service in order moves its groups first, with all their saves.'
        source: ['fact 123', 'our default']
        strength: assumed
        code: [failsim.cluster.node.LeaveCluster]
        pins:
          - scenarios/graceful-stop.yaml
        fixed: 'to kill the service is another thing: the fault stop-service'
      - id: killed-service-processes
        statement: 'When the cluster service is killed the processes of its resources end as well.'
        source: ['fact 81']
        strength: assumed
        code: [failsim.driver.nodes.stop_service]
        pins:
          - scenarios/killed-service.yaml
        fixed: 'the Resource Monitor''s end is general knowledge only'
      - id: evicted-node
        statement: 'An evicted node leaves every list of owners, and its service does not start again.'
        source: ['MS-CMRP 3.1.4.1.72', 'MSDN clusnode-evict']
        strength: documented
        code: [failsim.cluster.setup.EvictNode]
        pins:
          - tests/stories/test_setup.py::test_an_evicted_node_does_not_come_back
      - id: evict-down-only
        statement: 'Before Server 2008 a node is evicted only while it is down.'
        source: ['fact 125', 'SEC 4000-5999']
        strength: documented
        code: [failsim.cluster.setup.EvictNode]
        pins:
          - tests/laws/test_membership.py::test_an_evicted_node_is_out_of_every_view
      - id: evict-running
        statement: 'From Server 2008 on a node that runs lets itself be evicted: it leaves in order.'
        source: ['fact 165', 'MS-CMRP 3.1.4.2.72']
        strength: SHOULD
        code: [failsim.driver.cluster_changes.follow_up]
        pins:
          - tests/stories/test_as_documented.py::test_a_node_that_runs_is_evicted_and_its_group_moves
      - id: stop-below-quorum
        statement: 'Stop-ClusterNode is refused where the others would have no quorum without the node.'
        source: ['fact 163']
        strength: documented
        code: [failsim.driver.cluster_commands._costs_quorum]
        pins:
          - tests/stories/test_as_documented.py::test_a_node_without_which_there_is_no_quorum_is_not_stopped
      - id: stop-below-quorum-before-2016
        statement: 'So it is before Server 2016, with the number of ERROR_INVALID_STATE; the last node is stopped.'
        source: ['fact 163']
        strength: assumed
        code: [failsim.driver.cluster_commands._costs_quorum]
        pins:
          - tests/stories/test_as_documented.py::test_a_node_without_which_there_is_no_quorum_is_not_stopped
        set: 'quorum: dynamic'
      - id: equal-views
        statement: 'At most one view of the members is active, while the quorum disk is as documented.'
        source: ['fact 76', 'fact 87']
        strength: documented
        code: [failsim.cluster.state.Cluster.active_views]
        pins:
          - tests/laws/test_membership.py::test_one_side_goes_on_and_all_comes_back
          - tests/laws/test_saves.py::test_a_resource_runs_on_its_owner_and_on_one_node_at_a_time
      - id: own-clock
        statement: 'Each node has an event log of its own, which keeps the newest thousand entries; they bear the time of its own clock, which may be off.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.clocks.NodeClock.shows, failsim.driver.world.World.log_event]
        pins:
          - tests/stories/test_clocks.py::test_an_entry_bears_the_time_of_its_nodes_clock
          - tests/stories/test_clocks.py::test_two_logs_in_order_of_their_stamps_tell_it_backwards
          - scenarios/two-event-logs.yaml
        set: 'scenario: clocks'
      - id: counted-by-own-clock
        statement: 'Heartbeats, renewals, polls, retries, the arbitration wait, the lazy flush and the periods of policies are counted by the clock of the node that has them; booting, saving and the starts of processes are not.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.clocks.COUNTED, failsim.driver.world.World.counted]
        pins:
          - tests/stories/test_clocks.py::test_a_fast_clock_polls_too_often
          - tests/stories/test_clocks.py::test_a_drifting_clock_is_the_same_with_every_beat_simulated
        set: 'scenario: clocks'
      - id: failback-window-by-owner
        statement: 'The hours of a failback window are those of the clock of the node that owns the group.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.effects.AwaitHour]
        pins:
          - tests/stories/test_clocks.py::test_a_failback_window_opens_by_the_owners_clock
        set: 'scenario: clocks'
  - title: Votes and witnesses (wsfc)
    clauses:
      - id: profile-numbers
        statement: 'Each generation of the product has its own numbers, and each of its releases those that changed.'
        source: ['fact 66', 'fact 67', 'fact 75', 'MSDN clusters-samesubnetthreshold']
        strength: documented
        code: [failsim.cluster.profiles.nt4.NT4, failsim.cluster.profiles.wsfc.WSFC, failsim.cluster.profile.timing]
        pins:
          - tests/quality/test_profiles.py::test_every_number_has_a_source
          - tests/quality/test_profiles.py::test_heartbeats_missed_of_each_release
          - tests/quality/test_profiles.py::test_a_restart_is_delayed_from_2012_on
          - tests/quality/test_profiles.py::test_a_group_fails_over_to_every_other_node_once
      - id: votes-majority
        statement: 'Nodes that hear each other may go on, or form a cluster, if they hold more than half of all votes.'
        source: ['fact 171', 'page Set-ClusterQuorum (FailoverClusters module)', 'page markou.me 2016-04']
        strength: documented
        code: [failsim.cluster.votes.Votes.suffice]
        pins:
          - tests/stories/test_survival.py::test_a_cluster_survives_what_the_table_says
          - tests/laws/test_votes.py::test_half_of_the_votes_is_not_enough
          - tests/laws/test_votes.py::test_at_most_one_side_has_quorum
      - id: votes-models
        statement: 'Every node has a vote, and a disk or share if one is the witness; or the disk alone decides.'
        source: ['page Set-ClusterQuorum (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.votes.configured, failsim.cluster.votes.Model]
        pins:
          - tests/laws/test_votes.py::test_half_of_the_votes_is_not_enough
      - id: votes-usual-model
        statement: 'A cluster has a witness where its nodes are even in number, unless it is told otherwise.'
        source: ['page markou.me 2016-04']
        strength: assumed
        code: [failsim.cluster.plan.ClusterPlan.quorum]
        pins:
          - tests/quality/test_profiles.py::test_a_witness_is_there_where_the_nodes_are_even_in_number
        set: 'quorum: model'
      - id: votes-weight
        statement: 'A node whose NodeWeight is 0 has no vote, and is given none.'
        source: ['MSDN nodes-nodeweight', 'page windowsitpro 2013-06-17']
        strength: documented
        code: [failsim.cluster.votes.configured, failsim.cluster.votes.adjusted]
        pins:
          - tests/laws/test_votes.py::test_a_node_without_weight_is_never_given_a_vote
      - id: votes-dynamic
        statement: 'With dynamic quorum the members take the votes of those that have gone, and give them back when they return.'
        source: ['MSDN clusters-dynamicquorum', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.votes.adjusted]
        pins:
          - tests/laws/test_votes.py::test_without_a_witness_the_last_man_stands
          - tests/laws/test_votes.py::test_one_that_comes_back_gets_its_vote_again
          - tests/quality/test_profiles.py::test_dynamic_quorum_came_with_2012_and_its_witness_with_2012_r2
      - id: votes-dynamic-witness
        statement: 'From 2012 R2 on the witness has a vote only where the nodes that have one are even in number.'
        source: ['MSDN witnessdynamicweight', 'page askcore 2016-03-21, Behavior of Dynamic Witness']
        strength: documented
        code: [failsim.cluster.votes.adjusted]
        pins:
          - tests/laws/test_votes.py::test_four_nodes_and_a_witness_run_down_to_one_node_and_the_witness
      - id: votes-never-below-three
        statement: 'Where there is a witness the votes are never adjusted below three: a last node that loses its witness stops.'
        source: ['page askcore 2016-03-21, Behavior of Dynamic Witness']
        strength: documented
        code: [failsim.cluster.votes.adjusted, failsim.cluster.votes.FEWEST_WITH_WITNESS]
        pins:
          - tests/laws/test_votes.py::test_four_nodes_and_a_witness_run_down_to_one_node_and_the_witness
          - tests/laws/test_votes.py::test_a_last_node_that_loses_its_witness_has_no_quorum
      - id: votes-tie-breaker
        statement: 'Where the votes are even in number and no witness makes them odd, one node gives up its own.'
        source: ['page dizdarevic.ba 2013-10', 'page dbi-services, minimal configurations II']
        strength: observed
        code: [failsim.cluster.votes.adjusted]
        pins:
          - tests/laws/test_votes.py::test_of_two_nodes_without_a_witness_only_one_may_fail
          - tests/laws/test_votes.py::test_the_named_node_gives_up_its_vote_first
      - id: votes-who-gives-up
        statement: 'Chance decides which node gives up its vote, where nobody is named for it; a run without a seed takes the one with the lowest number.'
        source: ['page dizdarevic.ba 2013-10', 'page technet440.rssing.com article3122']
        strength: observed
        code: [failsim.cluster.votes.Votes.without, failsim.driver.world.World.with_lots_drawn]
        pins:
          - tests/explore/test_votes.py::test_a_proof_holds_whoever_has_no_vote
          - tests/laws/test_votes.py::test_without_a_witness_the_last_man_stands
      - id: votes-drawn-once
        statement: 'As long as the same nodes are there, and nothing else is set, nobody draws again.'
        source: ['page dizdarevic.ba 2013-10']
        strength: assumed
        code: [failsim.cluster.votes.adjusted]
        pins:
          - tests/laws/test_votes.py::test_among_the_same_nodes_the_vote_stays_where_it_is
        set: 'quorum: lower_priority'
      - id: votes-newest
        statement: 'Nodes decide by the newest votes that any of them, or their witness, knows: who is behind does not form.'
        source: ['fact 44', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.votes.newest]
        pins:
          - tests/laws/test_votes.py::test_at_most_one_side_has_quorum
          - tests/laws/test_votes.py::test_those_who_agreed_last_include_whoever_goes_on
      - id: persistent-reservation
        statement: 'A disk witness is held by a persistent reservation, which outlives its holder until it is preempted.'
        source: ['fact 82', 'page electricmonk.org.uk 2012-11-15']
        strength: documented
        code: [failsim.cluster.reservation.preempt, failsim.cluster.reservation.reserve]
        pins:
          - tests/laws/test_reservation.py::test_a_reservation_outlives_its_holder
          - tests/laws/test_reservation.py::test_a_disk_has_one_holder_which_is_registered
      - id: persistent-reservation-defended
        statement: 'Its holder throws out whoever challenges it, every 3 s; a challenger preempts if it is left alone for 7 s.'
        source: ['fact 78', 'MSDN storage-pools-arbitrate']
        strength: assumed
        code: [failsim.cluster.reservation.defend, failsim.cluster.reservation.preempt]
        pins:
          - tests/laws/test_reservation.py::test_a_challenger_wins_only_what_is_not_defended
          - tests/laws/test_reservation.py::test_one_that_was_preempted_cannot_come_back_by_itself
        set: 'timing: reservation_renewal'
      - id: wsfc-regroup
        statement: 'A side of a regroup goes on if it has a majority of the votes, and stops with event 1177 if it has not.'
        source: ['fact 44', 'page Set-ClusterQuorum (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.quorum.by_votes, failsim.cluster.membership.GoOn.withdraw]
        pins:
          - scenarios/minority-gives-way.yaml
          - tests/stories/test_generations.py::test_a_half_without_a_witness_is_none
      - id: wsfc-waits-to-form
        statement: 'A node that starts and has no quorum waits for others to join it.'
        source: ['page Start-ClusterNode (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.quorum.MayStart, failsim.cluster.state.Cluster.gathered]
        pins:
          - scenarios/share-gone.yaml
          - tests/quality/test_planted_votes.py::test_a_planted_mistake_is_caught_by_what_is_named_for_it
      - id: wsfc-leaving
        statement: 'A node that leaves in order hands its vote over, so that the others are a majority without it.'
        source: ['page dbi-services, minimal configurations II']
        strength: observed
        code: [failsim.cluster.node.LeaveCluster, failsim.cluster.effects.AgreeOnVotes]
        pins:
          - tests/stories/test_generations.py::test_a_node_that_leaves_in_order_hands_its_vote_over
          - tests/laws/test_votes.py::test_one_that_leaves_hands_its_vote_over
      - id: wsfc-runs-down
        statement: 'A cluster whose nodes fail one by one runs to the last of them.'
        source: ['MSDN clusters-dynamicquorum', 'page exchange2k13.blogspot.com 2013-06-19']
        strength: documented
        code: [failsim.cluster.state.with_votes]
        pins:
          - scenarios/node-by-node.yaml
          - tests/stories/test_generations.py::test_with_fixed_votes_the_third_of_five_failures_is_the_last
      - id: wsfc-the-one-vote
        statement: 'Of two nodes without a witness the one that has no vote stops when the other fails.'
        source: ['page dbi-services, minimal configurations II']
        strength: observed
        code: [failsim.cluster.votes.adjusted]
        pins:
          - scenarios/the-one-vote.yaml
      - id: wsfc-witness-held
        statement: 'In a split the half that holds the witness goes on, unless its holder stands still.'
        source: ['page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7', 'fact 78']
        strength: documented
        code: [failsim.cluster.quorum.challenge, failsim.cluster.state.Cluster.holds_witness]
        pins:
          - tests/stories/test_generations.py::test_the_half_that_holds_the_witness_goes_on
      - id: wsfc-witness-fails
        statement: 'A witness that fails is event 1069, has no vote while others make a majority, and is tried again after 15 minutes.'
        source: ['MSDN witnessrestartinterval', 'page askcore 2016-03-21, Behavior of Dynamic Witness']
        strength: documented
        code: [failsim.cluster.membership.WatchWitness]
        pins:
          - scenarios/share-gone.yaml
          - tests/stories/test_generations.py::test_a_last_node_that_loses_its_share_stops
          - tests/stories/test_generations.py::test_a_witness_that_failed_votes_again_after_a_quarter_of_an_hour
      - id: wsfc-witness-polled
        statement: 'The owner of the core group finds within 5 s that the witness does not answer.'
        source: ['fact 63']
        strength: assumed
        code: [failsim.cluster.membership.WatchWitness]
        pins:
          - scenarios/share-gone.yaml
        set: 'timing: witness_check'
      - id: wsfc-quarantine
        statement: 'From Server 2016 on a node that leaves three times within an hour without a word may not join for 7200 s.'
        source: ['fact 169']
        strength: documented
        code: [failsim.cluster.quarantine.count_removed, failsim.cluster.conditions.MayJoin]
        pins:
          - tests/stories/test_quarantine.py::test_the_third_time_within_an_hour_keeps_a_node_out_for_two
          - tests/stories/test_quarantine.py::test_else_it_joins_at_once
          - tests/stories/test_quarantine.py::test_who_leaves_in_order_is_not_counted
      - id: wsfc-quarantine-cleared
        statement: 'Start-ClusterNode -ClearQuarantine lets a node join before its quarantine ends.'
        source: ['fact 169']
        strength: documented
        code: [failsim.scenario.command.OnNode, failsim.cluster.quarantine.EndQuarantine]
        pins:
          - tests/stories/test_quarantine.py::test_it_can_be_cleared
          - tests/stories/test_quarantine.py::test_to_start_it_is_not_to_clear_it
      - id: wsfc-quarantine-share
        statement: 'At most a quarter of the nodes are in quarantine at a time; of fewer than four, one.'
        source: ['fact 169', 'page urtech.ca 2018-03']
        strength: documented
        code: [failsim.cluster.quarantine.has_room]
        pins:
          - tests/stories/test_quarantine.py::test_a_quarter_of_the_nodes_at_most
      - id: wsfc-quarantine-by-members
        statement: 'Quarantine keeps a node from joining members; where none is left, it can form a cluster with others.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.conditions.MayJoin]
        pins:
          - tests/stories/test_quarantine.py::test_where_no_member_is_left_it_can_form_a_cluster_with_others
        set: 'timing: quarantine_duration'
      - id: wsfc-witness-refused
        statement: 'A node that finds the witness held by a cluster that it does not hear forms none (event 1573), and stops.'
        source: ['TechNet cc773517']
        strength: documented
        code: [failsim.cluster.node.StartService.give_up]
        pins:
          - tests/stories/test_generations.py::test_a_node_that_is_refused_the_witness_does_not_form_a_second_cluster
      - id: wsfc-disk-tells
        statement: 'A node that missed changes forms with a disk witness by what the disk has of the cluster database.'
        source: ['fact 30', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.quorum.by_votes]
        pins:
          - tests/stories/test_generations.py::test_with_a_disk_witness_a_node_that_was_away_forms_with_what_the_disk_knows
      - id: wsfc-disk-only
        statement: 'Where the disk alone decides one node is enough, and without the disk everything stops.'
        source: ['page Set-ClusterQuorum (FailoverClusters module)']
        strength: documented
        code: [failsim.cluster.votes.configured, failsim.cluster.membership.WatchWitness]
        pins:
          - tests/stories/test_generations.py::test_where_the_disk_alone_decides_one_node_is_enough_and_no_disk_is_the_end
      - id: wsfc-share-stamp
        statement: 'A share bears the time of the last change and no copy: a node that is behind it does not form (event 1561).'
        source: ['fact 44', 'page Savill, Mastering Windows Server 2016 Hyper-V, chapter 7']
        strength: documented
        code: [failsim.cluster.quorum.Quorum, failsim.cluster.state.Cluster.is_behind_share]
        pins:
          - scenarios/behind-the-share.yaml
      - id: wsfc-images
        statement: 'The images of checkpoints are kept with the cluster database, on every node and on a disk witness.'
        source: ['fact 30', 'MSDN checkpointing']
        strength: assumed
        code: [failsim.cluster.generation.Images, failsim.driver.images.PERFORMERS]
        pins:
          - tests/stories/test_generations.py::test_the_library_runs_under_both_generations
          - scenarios/node-by-node.yaml
        fixed: 'a cluster without a shared disk has no other place for them that every node reaches'
      - id: wsfc-save-needs-majority
        statement: 'A change of what the cluster keeps needs a majority: a node that is not in touch with one neither saves nor updates.'
        source: ['fact 87', 'MSDN databasereadwritemode']
        strength: documented
        code: [failsim.cluster.quorum.in_majority, failsim.driver.images.PERFORMERS, failsim.driver.updates.PERFORMERS]
        pins:
          - scenarios/minority-gives-way.yaml
          - tests/laws/test_majority.py::test_a_majority_acts_and_nobody_else
          - tests/stories/test_generations.py::test_a_minority_changes_nothing_that_the_cluster_keeps
      - id: wsfc-log-source
        statement: 'The cluster service signs its entries in the event log by the name of its generation.'
        source: ['fact 37', 'KB 316772', 'TechNet cc773517']
        strength: documented
        code: [failsim.driver.world.World.log_event]
        pins:
          - tests/stories/test_generations.py::test_the_cluster_service_signs_its_entries_by_its_name_of_the_day
      - id: wsfc-cmdlets
        statement: 'Get- and Set-ClusterQuorum, NodeWeight, DynamicWeight, DynamicQuorum and LowerQuorumPriorityNodeID show and set what has a vote.'
        source: ['page Set-ClusterQuorum (FailoverClusters module)', 'MSDN nodes-nodeweight', 'MSDN clusters-dynamicquorum']
        strength: documented
        code: [failsim.cluster.setup.SetQuorum, failsim.cluster.setup.SetNodeWeight, failsim.cluster.setup.SetDynamicQuorum, failsim.cluster.setup.SetLowerPriority]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
  - title: The cluster database
    clauses:
      - id: database-keys
        statement: 'The database holds nodes, groups and resources by id, with owners, dependencies and properties.'
        source: ['fact 28', 'fact 117', 'KB 217147']
        strength: documented
        code: [failsim.cluster.database.described]
        pins:
          - tests/stories/test_setup.py::test_the_database_says_what_the_setup_is
      - id: list-in-database
        statement: 'The list of checkpoints lies in the database below Resources, GUID, RegSync.'
        source: ['fact 28', 'page suhde 2009-05-26']
        strength: observed
        code: [failsim.cluster.database.list_key, failsim.cluster.database.listed]
        pins:
          - tests/stories/test_setup.py::test_the_database_says_what_the_setup_is
          - scenarios/checkpoint-added.yaml
      - id: database-follows
        statement: 'Each node has a copy of the database, and what an update changes is in the copy of every member.'
        source: ['fact 117', 'fact 87', 'KB 217147', 'KB 224999']
        strength: documented
        code: [failsim.driver.databases.Databases, failsim.cluster.global_update.GlobalUpdate, failsim.judge.of_database.of_database]
        pins:
          - scenarios/cluster-aware.yaml
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
      - id: locker-first
        statement: 'The locker applies an update first, then all other members; where the locker fails the sender gets the error.'
        source: ['fact 87']
        strength: documented
        code: [failsim.cluster.global_update.GlobalUpdate.spread]
        pins:
          - tests/laws/test_database.py::test_the_locker_applies_first
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
      - id: failed-member-out
        statement: 'A member that does not apply what the locker has applied loses its membership.'
        source: ['fact 87']
        strength: documented
        code: [failsim.cluster.global_update.reach]
        pins:
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
      - id: locker-completes
        statement: 'An update whose sender dies is completed by the locker if anybody has applied it, and dropped if nobody has.'
        source: ['fact 87']
        strength: assumed
        code: [failsim.cluster.global_update.CompleteUpdate, failsim.driver.updates.missed]
        pins:
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
        fixed: 'atomicity leaves no other way'
      - id: update-length
        statement: 'A message of a global update takes no time.'
        source: ['fact 87']
        strength: assumed
        code: [failsim.cluster.global_update.reach]
        pins:
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
        set: 'timing: global_update'
      - id: quorum-log
        statement: 'Updates are logged on the quorum disk while a node is down, and only then.'
        source: ['fact 86', 'KB 217147']
        strength: documented
        code: [failsim.driver.updates._write_ahead, failsim.cluster.quorum_log.append]
        pins:
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
          - scenarios/quorum-log-saves.yaml
      - id: log-refused
        statement: 'An update that cannot be logged is refused.'
        source: ['fact 42', 'KB 251284']
        strength: assumed
        code: [failsim.cluster.global_update.WriteAhead]
        pins:
          - tests/stories/test_database.py::test_a_refused_update_is_the_answer_of_its_command
        fixed: 'event 1021 says that changes may be prevented; acknowledged and kept nowhere would be the other way'
      - id: log-size
        statement: 'A quorum log that has reached its size is begun anew with a checkpoint; the size is 64 KB.'
        source: ['fact 85', 'fact 91', 'KB 225081', 'KB 257897']
        strength: documented
        code: [failsim.driver.updates._keep_up, failsim.cluster.quorum_log.size]
        pins:
          - tests/laws/test_database.py::test_a_full_log_is_begun_anew
      - id: log-size-of-a-witness
        statement: 'A disk witness has a log of the same size.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.quorum_log.size]
        pins:
          - tests/laws/test_database.py::test_a_full_log_is_begun_anew
        set: 'timing: quorum_log_size'
      - id: database-checkpoint
        statement: 'The database is checkpointed when a cluster forms, when a node goes down, and at an interval of 4 hours.'
        source: ['fact 85', 'KB 217147']
        strength: documented
        code: [failsim.driver.database_disk.checkpoint, failsim.driver.database_disk.TakeCheckpoints, failsim.cluster.quorum_log.take_checkpoint]
        pins:
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
      - id: form-from-log
        statement: 'Who forms a cluster takes the checkpoint, verified by the digest in the log, and replays the log.'
        source: ['fact 84', 'fact 83', 'KB 217147']
        strength: documented
        code: [failsim.cluster.quorum_log.recover, failsim.driver.joining._form, failsim.driver.cluster_changes.adopt]
        pins:
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
          - tests/laws/test_database.py::test_a_replay_is_the_fold_of_the_updates
          - scenarios/quorum-log-saves.yaml
      - id: outdated-start
        statement: 'The checkpoint counts also where CLUSDB is newer, so that an old state can come back.'
        source: ['fact 88', 'KB 216064', 'KB 217147']
        strength: documented
        code: [failsim.driver.joining._form]
        pins:
          - tests/stories/test_database.py::test_the_story_of_an_outdated_start_is_told
      - id: form-from-clusdb
        statement: 'Where log or checkpoint is missing or inconsistent, the cluster is formed from the local CLUSDB, even an older one.'
        source: ['fact 84', 'fact 43', 'KB 217147', 'KB 172951']
        strength: documented
        code: [failsim.cluster.quorum_log.Unusable, failsim.driver.joining._form]
        pins:
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
          - scenarios/stale-node-forms.yaml
      - id: reset-by-itself
        statement: 'A log that is unusable is begun anew by itself, as on NT 4.0; later releases want -resetquorumlog.'
        source: ['fact 89', 'KB 258078', 'TechNet cc736599']
        strength: assumed
        code: [failsim.driver.joining._form]
        pins:
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
        fixed: 'the start switches are not modelled'
      - id: join-takes-the-sponsors
        statement: 'A node that joins takes the database of its sponsor in place of its own.'
        source: ['fact 83', 'KB 217147']
        strength: documented
        code: [failsim.driver.joining._join]
        pins:
          - tests/stories/test_database.py::test_a_story_is_told_as_it_is_written
      - id: reg-exe-is-local
        statement: 'reg.exe changes the copy of one node below HKLM, Cluster, and tells no other.'
        source: ['fact 23', 'MSDN cluster-database']
        strength: assumed
        code: [failsim.driver.databases.Hive, failsim.driver.writes.make]
        pins:
          - tests/stories/test_clauses.py::test_reg_exe_changes_the_copy_of_one_node_alone
        fixed: 'the document says never to do it; what else a local tool could reach is not known'
      - id: clusdb-at-once
        statement: 'An update is in CLUSDB on the node''s disk as soon as it is over, and not before.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.updates.departed]
        pins:
          - tests/laws/test_database.py::test_an_update_is_in_every_member_or_in_none_whoever_dies
        fixed: 'no document says when; a lazy flush would add the losses of unflushed to it'
      - id: change-is-one-update
        statement: 'A change of the setup is one global update: all of it at once, or none.'
        source: ['fact 87']
        strength: documented
        code: [failsim.driver.cluster_changes.carry_out]
        pins:
          - tests/stories/test_setup.py::test_the_database_says_what_the_setup_is
          - tests/stories/test_setup.py::test_a_resource_that_is_made_while_it_runs_keeps_what_is_written
      - id: database-needs-members
        statement: 'A change of the database is refused on a node that the cluster does not reach.'
        source: ['fact 87']
        strength: documented
        code: [failsim.driver.registry_commands.begin_edits]
        pins:
          - tests/stories/test_clauses.py::test_the_database_is_not_written_where_the_cluster_is_not_reached
          - scenarios/wrong-side.yaml
      - id: private-is-a-write
        statement: 'Setting a private property is a write below HKLM, Cluster.'
        source: ['fact 61']
        strength: documented
        code: [failsim.driver.registry_commands.begin_edits, failsim.cluster.database.parameter_key]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/stories/test_setup.py::test_properties_that_are_set_while_it_runs_act
      - id: names-identify
        statement: 'A thing that was deleted and made again has its old GUID.'
        source: ['our default']
        strength: assumed
        code: [failsim.cluster.plan.guid]
        pins:
          - tests/stories/test_setup.py::test_a_resource_that_is_made_while_it_runs_keeps_what_is_written
        fixed: 'equal scenarios must name equal files'
  - title: The registry
    clauses:
      - id: type-numbers
        statement: 'Values have the documented type numbers; any other may stand there as well.'
        source: ['fact 93', 'page winnt.h']
        strength: documented
        code: [failsim.registry.values.Type]
        pins:
          - tests/registry/test_values.py::test_type_names_are_reversible_in_any_case
          - tests/registry/test_values.py::test_constructors_write_the_documented_bytes
      - id: bytes-as-given
        statement: 'Bytes are stored as given: a text may lack its null, a list cannot hold an empty text.'
        source: ['fact 94', 'KB 279158']
        strength: observed
        code: [failsim.registry.values.Value]
        pins:
          - tests/registry/test_values.py::test_data_that_no_friendly_form_says_exactly_has_none
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: name-limits
        statement: 'A key''s name has at most 255 characters, a value''s 16,383.'
        source: ['fact 95', 'page learn.microsoft.com/windows/win32/sysinfo/registry-element-size-limits']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key, failsim.registry.registry.Registry.set_value]
        pins:
          - tests/registry/test_registry.py::test_a_key_name_has_at_most_255_characters
          - tests/registry/test_registry.py::test_a_value_name_has_at_most_16383_characters
      - id: limit-is-by-component
        statement: 'The 255 characters count for each name, not for the path.'
        source: ['fact 95']
        strength: assumed
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_the_limit_is_for_each_name_not_for_the_path
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
        fixed: 'the page''s sentence is contradicted by practice and by Wine'
      - id: depth-limits
        statement: 'A tree has at most 512 levels, and one call creates at most 32.'
        source: ['fact 95', 'page learn.microsoft.com/windows/win32/sysinfo/registry-element-size-limits']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_one_call_creates_at_most_32_levels_and_512_are_the_end
      - id: data-limit
        statement: 'A value holds at most 1 MB.'
        source: ['fact 95', 'page learn.microsoft.com/windows/win32/sysinfo/registry-element-size-limits']
        strength: documented
        code: [failsim.registry.registry.check_value]
        pins:
          - tests/registry/test_registry.py::test_data_has_at_most_one_megabyte
      - id: limit-errors
        statement: 'A limit that is passed is ERROR_INVALID_PARAMETER.'
        source: ['fact 95', 'Wine name-of-256']
        strength: assumed
        code: [failsim.registry.registry.Registry.create_key, failsim.registry.registry.check_value]
        pins:
          - tests/registry/test_registry.py::test_a_key_name_has_at_most_255_characters
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
        fixed: 'an error must have a number; for names Wine has this one'
      - id: names-ignore-case
        statement: 'Names of keys and values are not case-sensitive.'
        source: ['fact 96', 'winreg RegCreateKeyEx']
        strength: documented
        code: [failsim.registry.names.upcase]
        pins:
          - tests/registry/test_registry.py::test_what_is_set_is_queried_in_any_case
          - tests/wine/test_registry_against_wine.py::test_which_names_are_the_same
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
        statement: 'A direct child of HKEY_LOCAL_MACHINE cannot be created.'
        source: ['fact 96', 'Wine create-below-the-root']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key, failsim.scenario.model.HIVES]
        pins:
          - tests/registry/test_registry.py::test_no_key_is_created_right_below_the_root
      - id: half-way-creates-nothing
        statement: 'A creation that fails half-way creates nothing.'
        source: ['Wine create-half-way']
        strength: assumed
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_one_call_creates_at_most_32_levels_and_512_are_the_end
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
        fixed: 'a verb that fails changes nothing, the room''s law; no document says'
      - id: volatile-not-saved
        statement: 'Volatile keys are not in a saved image.'
        source: ['fact 97', 'winreg RegSaveKey']
        strength: documented
        code: [failsim.registry.registry.Registry.save_key]
        pins:
          - tests/registry/test_registry.py::test_volatile_keys_are_not_saved_and_a_restore_removes_them
          - scenarios/volatile-subkey.yaml
      - id: volatile-restore
        statement: 'A restore removes the volatile keys below the restored one.'
        source: ['fact 141']
        strength: assumed
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_registry.py::test_volatile_keys_are_not_saved_and_a_restore_removes_them
          - scenarios/volatile-subkey.yaml
        fixed: 'a restore replaces the subtree, and no document makes an exception'
      - id: stable-below-volatile
        statement: 'A stable key below a volatile one is refused with 1021.'
        source: ['fact 97', 'SEC 1000-1299']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_a_stable_key_below_a_volatile_one_is_refused
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: volatile-flag-ignored
        statement: 'The volatile flag is ignored for a key that is there.'
        source: ['fact 97', 'winreg RegCreateKeyEx']
        strength: documented
        code: [failsim.registry.registry.Registry.create_key]
        pins:
          - tests/registry/test_registry.py::test_the_flag_is_ignored_for_a_key_that_is_there
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: link-currentcontrolset
        statement: 'CurrentControlSet is a link to ControlSet001.'
        source: ['fact 98', 'KB 316772']
        strength: assumed
        code: [failsim.registry.views.physical]
        pins:
          - tests/registry/test_views.py::test_physical
        fixed: 'the number of the control set is the machine''s own; 1 is the first'
      - id: view-32
        statement: 'A 32-bit program''s SOFTWARE is SOFTWARE, Wow6432Node, which a native checkpoint does not cover.'
        source: ['fact 57', 'MS-CMRP 3.1.1.1.1.1']
        strength: assumed
        code: [failsim.registry.views.physical]
        pins:
          - tests/registry/test_views.py::test_physical
          - scenarios/other-view.yaml
        set: 'scenario: view'
      - id: shared-views
        statement: 'Some keys below SOFTWARE, such as Policies, are one key for programs of 32 and 64 bits.'
        source: ['fact 180']
        strength: documented
        code: [failsim.registry.views.SHARED]
        pins:
          - tests/registry/test_views.py::test_keys_that_both_views_share
      - id: shared-views-before
        statement: 'Those that are shared from Server 2008 R2 on alone, such as Classes, are so in every release.'
        source: ['fact 180']
        strength: assumed
        code: [failsim.registry.views.SHARED]
        pins:
          - tests/registry/test_views.py::test_keys_that_both_views_share
        fixed: 'before it most of them are copied from one view to the other, which comes to the same'
      - id: notify-once
        statement: 'One call of RegNotifyChangeKeyValue gives one notification.'
        source: ['fact 100', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.rearm, failsim.registry.registry.Registry.take_signals]
        pins:
          - tests/registry/test_watches.py::test_one_call_gives_one_signal_and_changes_coalesce
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-filter
        statement: 'A watch sees what its subtree flag and its filter say.'
        source: ['fact 100', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Filter, failsim.registry.registry.Registry.watch]
        pins:
          - tests/registry/test_watches.py::test_scope_and_filter_decide_what_is_seen
          - tests/registry/test_watches.py::test_the_flags_have_the_documented_numbers
      - id: notify-collects
        statement: 'A handle goes on collecting after its first call: the next call signals at once.'
        source: ['fact 101', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.rearm]
        pins:
          - tests/registry/test_watches.py::test_a_change_between_signal_and_rearm
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-not-restore
        statement: 'A watch does not see what RegRestoreKey changes.'
        source: ['fact 103', 'winreg RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_watches.py::test_a_restore_signals_nobody
          - scenarios/reg-restore-online.yaml
      - id: notify-not-own-deletion
        statement: 'A watch is not told that its own key was deleted.'
        source: ['page MSDN Library of June 1998, RegNotifyChangeKeyValue']
        strength: documented
        code: [failsim.registry.registry.Registry.delete_key]
        pins:
          - tests/registry/test_watches.py::test_the_deletion_of_the_watched_key_itself_tells_nobody
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-equal-data
        statement: 'Setting equal data signals nobody.'
        source: ['Wine equal-empty-data']
        strength: observed
        code: [failsim.registry.registry.Registry.set_value]
        pins:
          - tests/registry/test_watches.py::test_equal_data_signals_nobody
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: notify-end-is-silent
        statement: 'The end of a watch is silent.'
        source: ['fact 102']
        strength: assumed
        code: [failsim.registry.registry.Registry.unwatch]
        pins:
          - tests/registry/test_watches.py::test_a_watch_that_ends_takes_its_signal_with_it
        fixed: 'the product signals here, and the engine would only save once more'
      - id: watch-is-no-handle
        statement: 'A watch does not stand in the way of a restore.'
        source: ['fact 104']
        strength: assumed
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_watches.py::test_a_restore_signals_nobody
          - tests/stories/test_engine.py::test_every_checkpoint_is_restored_then_watched_before_online
        fixed: 'the engine opens its watch after the restore, so that it decides nothing there'
      - id: restore-keeps-name
        statement: 'A restore keeps the key''s own name.'
        source: ['fact 104', 'winreg RegRestoreKey']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_registry.py::test_the_key_keeps_its_own_name
      - id: restore-force
        statement: 'A forced restore works under open handles.'
        source: ['fact 104', 'winreg RegRestoreKey']
        strength: documented
        code: [failsim.registry.registry.Registry.restore_key]
        pins:
          - tests/registry/test_registry.py::test_force_restores_under_open_handles
      - id: delete-key-with-subkeys
        statement: 'RegDeleteKey spares a key that has subkeys.'
        source: ['Wine two-errors', 'winreg RegDeleteKey']
        strength: documented
        code: [failsim.registry.registry.Registry.delete_key]
        pins:
          - tests/registry/test_registry.py::test_delete_key_spares_a_key_with_subkeys
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: deleted-handle
        statement: 'A handle of a deleted key says so.'
        source: ['fact 107', 'SEC 1000-1299']
        strength: documented
        code: [failsim.registry.registry.Registry.key_of]
        pins:
          - tests/registry/test_registry.py::test_a_handle_of_a_deleted_key_says_so_also_when_the_key_is_created_again
          - tests/wine/test_registry_against_wine.py::test_random_operations_give_the_same_results_errors_and_signals
      - id: win32-codes
        statement: 'Errors have the documented names, numbers and texts.'
        source: ['fact 107', 'fact 125', 'fact 126', 'SEC 1000-1299', 'SEC 4000-5999']
        strength: documented
        code: [failsim.registry.win32.Win32]
        pins:
          - tests/registry/test_win32.py::test_every_code_of_the_facts_is_there_under_its_name
      - id: lazy-flush
        statement: 'A registry is written to its disk a while after its first unflushed change; a power loss takes the rest.'
        source: ['fact 181', 'Wine flush']
        strength: assumed
        code: [failsim.driver.node_registries.Flush, failsim.driver.nodes.crash]
        pins:
          - scenarios/lazy-flush.yaml
          - tests/wine/test_prefix.py::test_a_power_loss_takes_what_was_not_written_to_the_prefix
        set: 'timing: registry_flush'
      - id: write-interval
        statement: 'The writes of one command follow each other without a pause.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.steps.RunStep]
        pins:
          - scenarios/torn-transaction.yaml
        set: 'timing: registry_write'
      - id: scripts-take-no-time
        statement: 'A script types its next command 10 ms after the one before has returned.'
        source: ['our default']
        strength: assumed
        code: [failsim.driver.scripts.RunScript]
        pins:
          - tests/shells/test_machine.py::test_a_script_decides_by_what_it_finds
        set: 'scenario: pace'
      - id: scripts-unknown
        statement: 'Nobody knows what a script learns of things that are not simulated: a command that depends on it is not run, and said.'
        source: ['our default']
        strength: assumed
        code: [failsim.shells.powershell.doubt.leave_out, failsim.shells.machine.PassOver]
        pins:
          - tests/shells/test_doubt.py::test_a_script_that_depends_on_what_nobody_knows
          - tests/shells/test_doubt.py::test_a_batch_file_that_depends_on_what_nobody_knows
        fixed: 'whatever it was taken to be, another machine would do otherwise'
      - id: scripts-look-on
        statement: 'A command of a script that only looks at such things does not fail.'
        source: ['our default']
        strength: assumed
        code: [failsim.shells.powershell.doubt.leave_out]
        pins:
          - tests/shells/test_doubt.py::test_a_script_that_depends_on_what_nobody_knows
        fixed: 'a script is written for machines on which it works'
      - id: import-offline-images
        statement: 'Of a cluster that was collected, the checkpoints of an offline resource hold what its owner has.'
        source: ['fact 31', 'our default']
        strength: assumed
        code: [failsim.clusters.importing.imported]
        pins:
          - tests/clusters/test_import.py::test_what_is_assumed_of_a_collected_cluster_is_said
        set: 'scenario: registry'
      - id: import-nodes-up
        statement: 'Its nodes are up when time starts, also those that were down when it was collected.'
        source: ['our default']
        strength: assumed
        code: [failsim.clusters.importing.imported]
        pins:
          - tests/clusters/test_import.py::test_what_is_assumed_of_a_collected_cluster_is_said
        set: 'scenario: steps'
      - id: import-other-types
        statement: 'Resources of types that nobody knows here become a Generic Service.'
        source: ['our default']
        strength: assumed
        code: [failsim.clusters.importing.imported]
        pins:
          - tests/clusters/test_import.py::test_what_is_assumed_of_a_collected_cluster_is_said
        set: 'scenario: type'
      - id: import-does-without
        statement: 'What is online in it, and depends on something that is not, does without that.'
        source: ['our default']
        strength: assumed
        code: [failsim.clusters.importing.imported]
        pins:
          - tests/clusters/test_import.py::test_what_is_offline_stays_so_and_what_is_online_does_without_it
        set: 'scenario: depends_on'
      - id: value-types-of-cmdlets
        statement: 'Set-ItemProperty keeps the type of a value that is there where the data fits it, else the data has its own.'
        source: ['fact 184']
        strength: documented
        code: [failsim.shells.powershell.data.in_kind, failsim.shells.powershell.data.by_itself]
        pins:
          - tests/shells/test_powershell.py::test_it_leaves_the_registry_that_powershell_leaves
      - id: hive-format
        statement: 'Hives are regf files of version 1.3 to 1.5.'
        source: ['page msuhanov/regf, Windows registry file format specification']
        strength: documented
        code: [failsim.registry.hive_write.write_hive, failsim.registry.hive_read.read_hive]
        pins:
          - tests/hives/test_agreement.py::test_every_tool_agrees
          - tests/registry/test_hive.py::test_a_tree_is_read_as_it_was_written_but_for_what_is_volatile
      - id: hive-limits
        statement: 'What Windows does not allow is not written into a hive.'
        source: ['fact 95', 'fact 97', 'page msuhanov/regf, Windows registry file format specification']
        strength: documented
        code: [failsim.registry.hive_write.write_hive]
        pins:
          - tests/registry/test_hive.py::test_what_a_hive_cannot_hold
          - tests/registry/test_hive.py::test_512_levels_and_no_more
      - id: reg-files
        statement: '.reg files have their documented heads, types and deletions, and apply in file order.'
        source: ['fact 112', 'fact 113', 'KB 310516']
        strength: documented
        code: [failsim.registry.reg_text.parse_reg, failsim.registry.reg_text.apply_reg]
        pins:
          - tests/registry/test_reg_text.py::test_every_form_of_data_is_read
          - tests/registry/test_reg_text.py::test_an_import_applies_in_file_order_and_passes_over_what_is_not_there
      - id: reg-file-encodings
        statement: '.reg files are read as UTF-16LE with BOM and as UTF-8; REGEDIT4 is ANSI.'
        source: ['fact 114', 'page gist SalviaSage 8eba542d']
        strength: observed
        code: [failsim.registry.reg_text.parse_reg]
        pins:
          - tests/registry/test_reg_text.py::test_utf_8_and_bare_line_feeds_are_read_as_well
          - tests/registry/test_reg_text.py::test_regedit4_texts_are_taken_from_ansi
  - title: The commands
    clauses:
      - id: reg-verbs
        statement: 'reg.exe has add, delete, query, import, export, save, restore, copy and compare, with the documented switches.'
        source:
          - fact 108
          - fact 109
          - fact 110
          - fact 183
          - fact 185
          - page learn.microsoft.com/windows-server/administration/windows-commands/reg
        strength: documented
        code: [failsim.scenario.reg_exe.parse, failsim.driver.edits.outcome]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/wine/test_reg_exe_against_wine.py::test_reg_lines_come_to_the_same_as_in_wine
          - tests/scenario/test_language.py::test_every_documented_word_is_in_the_table
      - id: reg-status
        statement: 'reg.exe ends with 0, or 1 for a failure; compare with 2 where things differ.'
        source: ['fact 108']
        strength: documented
        code: [failsim.driver.edits.outcome]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/wine/test_reg_exe_against_wine.py::test_reg_lines_come_to_the_same_as_in_wine
      - id: reg-texts
        statement: 'reg.exe''s texts are the documented ones.'
        source: ['fact 111']
        strength: observed
        code: [failsim.driver.edits.outcome]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/wine/test_reg_exe_against_wine.py::test_reg_lines_come_to_the_same_as_in_wine
      - id: reg-default-type
        statement: 'Without a type reg add writes REG_SZ.'
        source: ['fact 110', 'Wine reg-verbs']
        strength: observed
        code: [failsim.scenario.reg_exe.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/wine/test_reg_exe_against_wine.py::test_reg_lines_come_to_the_same_as_in_wine
      - id: reg-remote
        statement: 'add, delete, query, copy, save and compare reach another machine; export, import and restore do not.'
        source: ['fact 109']
        strength: documented
        code: [failsim.scenario.reg_exe.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: files-of-nodes
        statement: 'A file that a command writes is on its node, and on another one only when it was copied there.'
        source: ['fact 189', 'fact 190']
        strength: documented
        code: [failsim.shells.disks.Disks, failsim.shells.copying.carried]
        pins:
          - tests/shells/test_files.py::test_what_lies_on_another_node_is_not_imported
          - tests/shells/test_files.py::test_a_copy_is_on_the_other_node
      - id: network-names
        statement: 'The computer name of a group leads to the node that owns the group, while the name is online.'
        source: ['fact 191']
        strength: documented
        code: [failsim.cluster.plan.ClusterPlan.network_names, failsim.driver.reached.leads]
        pins:
          - tests/shells/test_network_names.py::test_a_network_name_leads_to_the_owner_of_its_group
      - id: reg-asks-nobody
        statement: >-
          Where reg.exe asks, whoever types says yes; where nobody can answer it changes nothing and ends with 0.
        source: ['our default', 'fact 183', 'Wine reg-asks']
        strength: assumed
        code: [failsim.scenario.reg_exe.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/wine/test_reg_exe_against_wine.py::test_reg_lines_come_to_the_same_as_in_wine
        fixed: 'the line stands in the scenario because somebody wants it done'
      - id: reg-links
        statement: 'reg add of REG_LINK stores the text.'
        source: ['Wine reg-link']
        strength: assumed
        code: [failsim.scenario.reg_exe.data]
        pins:
          - tests/wine/test_reg_exe_against_wine.py::test_reg_lines_come_to_the_same_as_in_wine
        fixed: 'no document says how it is stored'
      - id: reg-restore-held
        statement: 'reg restore fails where the key or one below it is held open.'
        source: ['fact 104', 'winreg RegRestoreKey']
        strength: documented
        code: [failsim.driver.registry_commands.begin_edits]
        pins:
          - scenarios/open-regedit.yaml
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: cluster-exe
        statement: 'cluster.exe has the documented switches of resource, group, node and cluster.'
        source: ['fact 118', 'fact 119', 'fact 120', 'fact 121', 'TechNet cc785087', 'TechNet cc783967', 'TechNet cc781201']
        strength: documented
        code: [failsim.scenario.cluster_exe.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/scenario/test_language.py::test_every_documented_word_is_in_the_table
      - id: cluster-exe-checkpoints
        statement: 'cluster.exe adds, removes and lists checkpoints, also with a blank after the colon.'
        source: ['fact 33', 'fact 34', 'TechNet cc785087', 'KB 912397']
        strength: documented
        code: [failsim.scenario.cluster_exe.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - scenarios/remove-edit-add.yaml
      - id: cluster-exe-wait
        statement: >-
          /wait waits for the end, /wait:s so long; without it /online and /offline wait 10 s, group /moveto 20 s.
        source: ['fact 118', 'fact 119', 'fact 182', 'TechNet cc783967']
        strength: documented
        code: [failsim.scenario.cluster_exe.parse, failsim.driver.steps.RunStep]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/stories/test_setup.py::test_a_group_has_moved_when_it_is_online_again
      - id: cluster-exe-status
        statement: 'cluster.exe ends with the Win32 code.'
        source: ['fact 122']
        strength: assumed
        code: [failsim.driver.prompt.conclude]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
        fixed: 'general knowledge; scripts that only ask for 0 do not notice'
      - id: cmdlets
        statement: 'The FailoverClusters cmdlets do what cluster.exe does.'
        source: ['fact 35', 'fact 36', 'fact 123', 'page learn.microsoft.com/powershell/module/failoverclusters']
        strength: documented
        code: [failsim.scenario.powershell.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/scenario/test_language.py::test_every_documented_word_is_in_the_table
      - id: cmdlet-wait
        statement: 'A cmdlet waits to the end, with -Wait 0 not at all.'
        source: ['fact 124', 'page learn.microsoft.com/powershell/module/failoverclusters/stop-clusterresource']
        strength: documented
        code: [failsim.scenario.powershell.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: cmdlet-binding
        statement: 'Scripts and plain lines bind parameters as PowerShell does. A parameter that is not modelled makes the command unresolved.'
        source: ['page about_Parameters', 'page learn.microsoft.com/powershell/module/failoverclusters']
        strength: documented
        code: [failsim.scenario.binding.bind]
        pins:
          - tests/scenario/test_binding.py::test_a_line_gives_the_same_request_on_both_routes
          - tests/scenario/test_binding.py::test_a_binding_error_is_the_same_on_both_routes
      - id: cmdlet-input
        statement: 'A piped node or group selects what it owns, and a piped cluster selects the cluster. Undocumented input is unresolved.'
        source: ['page learn.microsoft.com/powershell/module/failoverclusters']
        strength: documented
        code: [failsim.shells.powershell.clusters.take]
        pins:
          - tests/shells/test_cluster_commands.py::test_cluster_cmdlets
      - id: checkpoint-by-name
        statement: 'Remove-ClusterCheckpoint needs no resource if only one has a checkpoint of that name.'
        source: ['fact 35']
        strength: documented
        code: [failsim.shells.powershell.clusters.take]
        pins:
          - tests/shells/test_cluster_commands.py::test_a_checkpoint_is_found_by_its_name
      - id: first-cluster-name
        statement: 'If the scenario does not name the cluster, the first name in -Cluster or /cluster: is its name. Any other is a different cluster.'
        source: ['our default']
        strength: assumed
        code: [failsim.scenario.cluster_names.why_other]
        pins:
          - tests/shells/test_cluster_commands.py::test_a_second_cluster
        set: 'scenario: cluster.name'
      - id: unclustered-service
        statement: 'A service is not clustered if every resource''s service is known, and the name neither matches one nor could be its display name.'
        source: ['our default']
        strength: assumed
        code: [failsim.scenario.services.doubt_about]
        pins:
          - tests/shells/test_cluster_commands.py::test_service_names
        set: 'scenario: properties: ServiceName'
      - id: registry-cmdlets
        statement: 'The registry provider''s cmdlets work on HKLM: paths, with the documented types.'
        source: ['fact 116', 'page about_Registry_Provider']
        strength: documented
        code: [failsim.scenario.powershell.parse, failsim.driver.edits.outcome]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: set-keeps-type
        statement: 'Set-ItemProperty without -Type leaves a value its type, where the data fits it.'
        source: ['fact 184', 'page github.com/PowerShell/PowerShell RegistryProvider.cs']
        strength: documented
        code: [failsim.driver.edits.outcome]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
      - id: net-exe
        statement: 'net start and net stop take the cluster service or the service of a resource.'
        source: ['fact 140', 'KB 188674']
        strength: documented
        code: [failsim.scenario.net_exe.parse]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - scenarios/started-by-hand.yaml
          - scenarios/graceful-stop.yaml
      - id: crypto-refused
        statement: 'Crypto checkpoints are documented, and refused as not modelled.'
        source: ['fact 25', 'MS-CMRP 3.1.1.1.1.1']
        strength: assumed
        code: [failsim.scenario.cluster_exe.parse, failsim.driver.listings.of_resource]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
        fixed: 'not built; a command that asks for it is told so'
      - id: control-codes
        statement: 'Where a command''s error is that of a control code, it is the documented one.'
        source: ['fact 14', 'fact 15', 'fact 16', 'fact 17', 'fact 18', 'fact 19']
        strength: documented
        code: [failsim.driver.cluster_commands._list]
        pins:
          - tests/scenario/test_language.py::test_a_line_does_what_is_documented_or_is_refused
          - tests/stories/test_engine.py::test_adding_twice_and_adding_nothing_are_documented_errors
      - id: pending-refuses
        statement: 'A resource that is pending the other way refuses with ERROR_INVALID_STATE, a group on its way with ERROR_CLUSTER_GROUP_MOVING.'
        source: ['fact 125', 'SEC 4000-5999', 'MS-CMRP 3.1.4.1.18', 'MS-CMRP 3.1.4.1.19']
        strength: documented
        code: [failsim.driver.cluster_commands._resource]
        pins:
          - tests/stories/test_clauses.py::test_what_is_on_its_way_refuses_the_way_back
      - id: percent-signs
        statement: 'In a batch file two percent signs are one; on the command line they stay two.'
        source: ['fact 186']
        strength: documented
        code: [failsim.shells.batch.expanding.percent]
        pins:
          - tests/shells/test_batch.py::test_it_says_and_leaves_what_cmd_does
      - id: batch-files
        statement: >-
          A batch file is read as cmd reads it: variables are put in line by line, what stands in parentheses is read at
          once, and errorlevel decides.
        source: ['page learn.microsoft.com/windows-server/administration/windows-commands/cmd']
        strength: documented
        code: [failsim.shells.batch.parsing.read, failsim.shells.batch.running.Batch]
        pins:
          - tests/shells/test_batch.py::test_it_says_and_leaves_what_cmd_does
          - tests/shells/test_batch.py::test_a_command_runs_however_it_is_started
      - id: restart-of-a-node
        statement: 'A node that restarts leaves the cluster gracefully and is back after two minutes. A script continues meanwhile, unless it uses -Wait.'
        source: ['KB 169414', 'our default']
        strength: assumed
        code: [failsim.shells.batch.programs.run_program, failsim.shells.restarts.Restarts]
        pins:
          - tests/shells/test_batch.py::test_a_node_that_restarts_leaves_and_comes_back
          - tests/shells/test_cluster_commands.py::test_a_restart_does_not_wait
        fixed: 'how long a machine starts is its own affair; a script waits for it by what it asks'
  - title: What a judge makes of it
    clauses:
      - id: one-fate
        statement: 'Every write has exactly one fate, by the first rule that fits.'
        source: ['our default']
        strength: assumed
        code: [failsim.judge.fate.judge]
        pins:
          - tests/laws/test_saves.py::test_every_write_has_exactly_one_fate
          - tests/reference/test_reference.py::test_the_reference_agrees
        fixed: 'the product has no such word; the rules are in sim/docs/reference/fates.md'
      - id: edit-where-online
        statement: 'The cure is to change the value on the hosting node while the resource is online.'
        source: ['fact 12', 'fact 46', 'KB 174070', 'KB 199756']
        strength: documented
        code: [failsim.judge.advice.Rules.advice]
        pins:
          - tests/quality/test_advice.py::test_following_the_advice_cures_the_library
          - scenarios/online-edit.yaml
      - id: remove-repair-add
        statement: 'Where that does not stand, the checkpoint is removed, the value repaired, the checkpoint added again.'
        source: ['fact 51', 'KB 912397']
        strength: documented
        code: [failsim.judge.advice.Rules.advice]
        pins:
          - tests/quality/test_advice.py::test_following_the_advice_cures_the_library
          - scenarios/stuck-bad-value.yaml
          - scenarios/remove-edit-add.yaml
          - scenarios/ping-pong-cured.yaml
      - id: stuck-value
        statement: 'A bad value saved while online is pressed on every repair made offline.'
        source: ['fact 48', 'fact 128', 'KB 290651', 'KB 912397']
        strength: observed
        code: [failsim.checkpoint.engine.before_online]
        pins:
          - scenarios/stuck-bad-value.yaml
          - scenarios/ping-pong.yaml

disagreements:
  - title: Whether the last node of a cluster with a witness needs it
    one: 'Microsoft Premier Field Engineering and others: with an odd number of voting nodes the witness has no vote.'
    other: 'askcore (2016-03-21): "we will not dynamically adjust the votes below three in a multi-node cluster with a witness".'
    decision: >-
      The floor of three, from who supports the product and shows it: a last node of two keeps the second's and the
      witness's votes, and stops where the witness fails. It is also what lets the other node form with a disk witness.
    clauses: [votes-dynamic-witness, votes-never-below-three, wsfc-witness-fails]
  - title: Whether a node has a vote where nobody has set its weight
    one: 'MSDN nodes-nodeweight: the default of NodeWeight is 0.'
    other: 'The same documentation, and every listing: each node has a vote unless it is taken away.'
    decision: >-
      1: a cluster none of whose nodes votes could not form. The page's default is that of a property that is absent.
    clauses: [votes-weight]
  - title: Whether an engine has to watch at all
    one: 'MS-CMRP 3.1.4.3.1.21 (and .28, .29): "The server MAY choose to detect changes in the registry data".'
    other: 'the next sentence of the same section says that the server "SHOULD monitor changes"; KB 174070 has it as what the product does, and adds a save at offline, of which the protocol says nothing.'
    decision: >-
      The clause is a SHOULD, the stronger of the two; the default does as the product does, and `cluster: {engine:
      {saves_on_change: false, saves_on_offline: false}}` is the least that the protocol allows.
    clauses: [watch-while-online, save-on-change, save-at-offline]
  - title: What becomes of a change made while the resource is offline
    one: 'KB 174070: it "may not be replicated or may be lost".'
    other: 'MSDN checkpointing: it is overwritten with checkpointed data when the resource comes online.'
    decision: >-
      Overwritten, always: it follows from the MUST of the restore, KB 188674 saw it happen, and "may" is true of it as
      well, since the change stands as long as the resource stays offline there.
    clauses: [offline-edit-overwritten, restore-replaces]
  - title: How long a challenger waits for the quorum disk
    one: 'Microsoft in a newsgroup (2004-07-14): the bus is reset, then 10 s are waited, while the owner renews every 3 s.'
    other: 'another account of NT 4.0 (toasters mailing list): two intervals of renewal, which are 6 s.'
    decision: >-
      10 s, from who made it and told with all its steps; `timing: {arbitration_wait: 6s}` is the other account. Both
      are longer than one renewal, so that no verdict of who wins depends on it.
    clauses: [challenge-waits, reservation-renewed]
  - title: How often a resource is restarted before its group moves, from Server 2008 on
    one: 'MSDN resources-restartthreshold: the default is 3.'
    other: 'KB 947712: "the default recovery behavior has changed ... only one restart in a 15-minute period"; KB 228923 says the same.'
    decision: >-
      Once, from the two articles that are about this very change; the page of the property has the number of the
      generation before. `defaults: {RestartThreshold: 3}` is the other.
    clauses: [restart-threshold, one-restart]
  - title: Whether a resource on its way online can be told to come online
    one: 'MS-CMRP 3.1.4.1.18 and .19: in any pending state the call fails with ERROR_INVALID_STATE.'
    other: 'here only the way back is refused: the same way is accepted, and with /wait waited for.'
    decision: >-
      Known, and left: neither answer changes what becomes of the resource, and no other command of a scenario waits for
      one that comes online by itself. At a console, ask for its status until it is online.
    clauses: [pending-refuses]
  - title: What is left of a group that has failed over too often
    one: 'KB 197047: the failed resource stays offline, and the group does not move.'
    other: 'TechNet cc786993 (Server 2003): the Cluster service "fails all other resources in the group and leaves the entire group offline".'
    decision: >-
      The article, which is about this mechanism: what failed, and what depends on it, is down. The page is the help of a
      dialog, with one example.
    clauses: [failover-threshold]
  - title: Which of Online and 206 is a group's number
    one: 'MSDN clusresgroup-state: a group that is online has state 0.'
    other: 'the page of clusapi.h prints Online = 206.'
    decision: 'A documentation error (the headers have 0); the words are what is shown here, and no number.'
    clauses: [group-states]
  - title: Whether 255 characters are a name or a path
    one: 'learn.microsoft.com, registry element size limits: the 255 characters of a key name cover the full path.'
    other: 'every registry has longer paths, and Wine 8.0 takes them (it takes a single name of 256 as well, which nobody documents).'
    decision: 'By name, as practice has it; a name of 256 is refused, as the page has it, against Wine.'
    clauses: [name-limits, limit-is-by-component, limit-errors]
  - title: Whether a checkpointed key begins with a backslash
    one: 'MSDN clusctl-resource-add-registry-checkpoint: a leading backslash makes the call fail.'
    other: 'a support blog of Microsoft (2010-06-21) types one after /addcheckpoints:.'
    decision: 'It fails: the reference of the call outweighs an example that may never have been run.'
    clauses: [add-leading-backslash, add-leading-backslash-number]

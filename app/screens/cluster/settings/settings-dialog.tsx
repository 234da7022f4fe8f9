/** The dialogs that change a cluster's settings, and the one that applies them. */
import { type ReactNode, useState } from 'react';
import { paxosTimingBounds } from '../../../../cluster-node/shared/contract/cluster/node-config.ts';
import type { ConfigureClusterRequest } from '../../../../electron/contract/changes/clusters.ts';
import { parseDurationInput } from '../../../../electron/contract/basics/quantities.ts';
import { pendingSettingsOf, settingNames } from '../../../../electron/contract/model/settings.ts';
import { settingMisfitsOf } from '../../../../electron/shared/setting-misfits.ts';
import { ChangeDialog } from '../../../dialogs/change-dialog.tsx';
import { RequestDialog } from '../../../dialogs/request-dialog.tsx';
import { type ClusterDialogProps, openClusterDialog } from '../../../dialogs/requests.ts';
import { applyPlan, PLAN_REMAINING_LABEL, planPreview } from '../../../dialogs/rollout/apply.tsx';
import {
  placementSettings,
  settingsChangeFromForm,
  SettingsFields,
  type SettingsForm,
} from '../../../dialogs/settings-fields.tsx';
import { useHosts } from '../../../live/fleet.ts';
import { engineCalls } from '../../../state/calls.ts';
import { TextField } from '../../../ui/field.tsx';
import { MessageList } from '../../../ui/message-list.tsx';
import { useForm } from '../../../ui/use-form.ts';
import { writeObstaclesOf } from '../../../ui/write-obstacles.ts';

export function ClusterSettingsDialog(props: ClusterDialogProps) {
  const [typed, setTyped] = useState<SettingsForm>({});
  const settings = settingsChangeFromForm(typed);
  const { nodes } = props.cluster;
  const hosts = useHosts().filter(({ hostId }) => nodes.some((node) => node.hostId === hostId));
  const misfits = settingMisfitsOf(settings ?? {}, { nodes, hosts });
  const change = settings === null || Object.keys(misfits).length > 0 ? null : { settings };
  const { pair } = props.cluster;
  const owner = writeObstaclesOf(props.cluster).service && (pair?.successor ?? pair?.source)?.name;
  return (
    <SaveThenApply {...props} title={`Settings of ${props.cluster.name}`} change={change}>
      {owner && <p>Change the other settings on {owner}.</p>}
      <SettingsFields
        names={owner ? placementSettings : settingNames}
        before={props.cluster.settings ?? {}}
        misfits={misfits}
        typed={typed}
        onChange={setTyped}
      />
    </SaveThenApply>
  );
}

export function ChangeRecordingDialog(props: ClusterDialogProps) {
  const { name, settings: before = {} } = props.cluster;
  const [typed, setTyped] = useState<SettingsForm>({ recordChanges: 'on' });
  const settings = settingsChangeFromForm(typed);
  return (
    <SaveThenApply {...props} title={`Record changes in ${name}`} change={settings && { settings }}>
      <SettingsFields names={['recordChanges']} before={before} typed={typed} onChange={setTyped} />
    </SaveThenApply>
  );
}

export function ClientCertificatesDialog(props: ClusterDialogProps) {
  const { name, settings: before = {}, lastApplied = props.cluster } = props.cluster;
  const [typed, setTyped] = useState<SettingsForm>({
    clientCertificates: lastApplied.settings?.clientCertificates ? 'required' : 'optional',
  });
  const settings = settingsChangeFromForm(typed);
  return (
    <SaveThenApply {...props} title={`Clients of ${name} with only a password`} change={settings && { settings }}>
      <SettingsFields names={['clientCertificates']} before={before} typed={typed} onChange={setTyped} />
    </SaveThenApply>
  );
}

/** Saving changes only the desired state, so the plan that applies it follows at once. */
function SaveThenApply(
  props: ClusterDialogProps & { title: string; change: Partial<ConfigureClusterRequest> | null; children: ReactNode },
) {
  const { cluster, change, ...dialog } = props;
  const { clusterId, heartbeatMs, electionTimeoutMs } = cluster;
  const [lastApplied] = useState(cluster.lastApplied ?? cluster);
  return (
    <ChangeDialog
      {...dialog}
      description="After you save, Synod shows the planned changes. No host is changed until you apply the plan."
      verb="Save"
      terms={{ runsOnEnter: true }}
      order={change && { clusterId, heartbeatMs, electionTimeoutMs, ...change }}
      run={(order) => engineCalls.clusters.configure.call(order)}
      result={{
        onDone: (saved) =>
          pendingSettingsOf({ ...saved, lastApplied }).length > 0
            ? openClusterDialog('apply', clusterId)
            : props.onClose(),
      }}
    />
  );
}

export function ApplySettingsDialog({ cluster, onClose }: ClusterDialogProps) {
  const waiting = pendingSettingsOf(cluster).join(', ');
  return (
    <RequestDialog
      onClose={onClose}
      size="xl"
      title={`Apply the plan for ${cluster.name}`}
      verb="Apply this plan"
      terms={{ closeLabel: 'Close' }}
      result={{ retry: PLAN_REMAINING_LABEL }}
      request={{ kind: 'clusterApply', cluster: cluster.clusterId }}
      preview={planPreview}
      run={applyPlan}
    >
      {cluster.hasUnrecordedMembers && (
        <p>
          The cluster's membership was changed outside this console. If the change was made with an etcd client such as
          etcdctl, apply this plan to update Synod's list of members. If it was made in another console, adopt the
          cluster again instead.
        </p>
      )}
      {waiting !== '' && <MessageList tone="warning" items={[`Saved, but not applied: ${waiting}.`]} />}
    </RequestDialog>
  );
}

export function ElectionTimingDialog({ cluster, onClose }: ClusterDialogProps) {
  const initial = { heartbeat: String(cluster.heartbeatMs), election: String(cluster.electionTimeoutMs) };
  const form = useForm(initial, ({ heartbeat, election }, reject) => {
    const heartbeatMs = parseDurationInput(heartbeat, { bare: 'ms', ...paxosTimingBounds.heartbeatMs, step: 1 });
    if (typeof heartbeatMs !== 'number') return reject('heartbeat', heartbeatMs.message);
    const { min, max } = paxosTimingBounds.electionTimeoutMs;
    const timeout = parseDurationInput(election, { bare: 'ms', min: Math.max(min, 3 * heartbeatMs), max, step: 1 });
    return typeof timeout === 'number'
      ? { heartbeatMs, electionTimeoutMs: timeout }
      : reject('election', timeout.message);
  });
  return (
    <SaveThenApply {...{ cluster, onClose }} title={`Timeouts of ${cluster.name}`} change={form.order}>
      <TextField
        label="Heartbeat, ms"
        hint="how often the leader contacts the other nodes"
        {...form.field('heartbeat')}
      />
      <TextField
        label="Election timeout, ms"
        hint="how long the leader may be silent before the others elect a new leader; at least three heartbeats"
        {...form.field('election')}
      />
    </SaveThenApply>
  );
}

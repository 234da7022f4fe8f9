/** The small commands for a whole cluster. */

import { previewChange } from '../../contract/change-kinds.ts';
import { chooseLogin, describeLogin, etcdctlStatusCommand } from '../../shared/client-call.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { defineCommand } from '../parsing/command.ts';
import { checkConfirmedName } from '../running/consent.ts';
import { UsageError } from '../printing/errors.ts';
import { printNote, printResult } from '../printing/result.ts';
import { findCluster, fetchStoredCluster } from '../parsing/find.ts';
import { verbatim } from '../printing/lines.ts';
import { awaitObservedCluster } from '../running/observed.ts';
import { consentOptions, auditReasonOption, lockoutOption, outageOption, yesOption } from '../parsing/options.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import type { ClusterView } from '../../contract/model/model.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';

/** The endpoints and files are needed most while the cluster is down. */
const LOGIN_LOOKUP_MS = 3000;

export const clusterCommands = [
  defineCommand('cluster access [cluster]', {
    about: 'show endpoints and certificate files for etcd clients',
    options: {
      '--user <name>': 'issue a client certificate that authenticates as this user when authentication is enabled',
      ...auditReasonOption,
    },
    prepare({ user, why }) {
      if (why !== undefined && user === undefined) throw new UsageError('--why needs --user');
    },
    async run({ user, ...given }, client) {
      const cluster = await fetchStoredCluster(client, given.cluster);
      const access = await client.clusters.access({ clusterId: cluster.clusterId, user });
      const login = given.json || user !== undefined ? null : await findLogin(client, cluster);
      printResult(given, access, () => verbatim(etcdctlStatusCommand(access, login ?? null)));
      if (given.json) return;
      const issue = formatSynodCommand([
        'cluster',
        'access',
        cluster.name,
        '--user',
        login?.kind === 'none' ? login.user : 'NAME',
      ]);
      const ofUser = `If authentication is enabled and the user ${user} exists, this certificate acts as that user, without a password.`;
      printNote(
        'For other commands, replace "endpoint status -w table". "snapshot save FILE" needs a single endpoint.',
        ...(user === undefined ? [] : [ofUser]),
        ...(login === undefined ? ['No node has said whether authentication is on.'] : []),
        ...(login ? [describeLogin(login)] : []),
        ...(login === null ? [] : [`To issue a user's certificate: ${issue}`]),
      );
    },
  }),
  defineCommand('cluster restart <cluster>', {
    about: 'restart all nodes one at a time, ending with the leader',
    options: { ...yesOption, ...outageOption, ...auditReasonOption },
    async run(given, client) {
      const { clusterId } = await fetchStoredCluster(client, given.cluster);
      await makeAndPrintChange(given, client, { request: { kind: 'clusterRestart', clusterId } });
    },
  }),
  defineCommand('cluster unwatch <cluster>', {
    about:
      'dismiss the current warnings about unreachable client ports, for example after you close a port on purpose; each port is monitored again once it is reachable',
    options: auditReasonOption,
    async run(given, client) {
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      const { paths } = await client.probes.unwatch({ clusterId, why: given.why });
      printResult(given, { paths }, () =>
        paths.length === 0 ? 'No path to a client port is broken.' : paths.map((path) => `Not monitored: ${path}.`),
      );
    },
  }),
  defineCommand('cluster disarm <cluster>', {
    about:
      'clear the NOSPACE and CORRUPT alarms that a client raised through the etcd API; alarms that Synod raised clear automatically when their cause is resolved',
    options: {
      '--accept-loss': 'also thaw a frozen cluster whose standby or successor is gone for good',
      ...auditReasonOption,
    },
    async run(given, client) {
      const { clusterId } = await awaitObservedCluster(client, given.cluster);
      await makeAndPrintChange(given, client, { request: { kind: 'alarmsDisarm', clusterId } });
    },
  }),
  defineCommand('cluster stop-operation <cluster>', {
    about: 'stop the operation in progress, such as an upgrade, at a point from which you can resume it',
    options: auditReasonOption,
    async run(given, client) {
      const fleet = await client.fleet.get();
      const { clusterId, name } = findCluster(fleet, given.cluster);
      const running = fleet.operations.find((one) => one.clusterId === clusterId && one.endedAtUnixMs === null);
      if (!running) return printResult(given, { operation: null }, () => `No operation is running on ${name}.`);
      const operation = await client.operations.stop({ operationId: running.operationId, why: given.why });
      const end = operation.state === 'succeeded' ? 'had already succeeded' : 'was stopped. Completed steps are kept';
      printResult(given, { operation }, () => `"${operation.title}" ${end}.`);
    },
  }),
  defineCommand('cluster abandon <cluster>', {
    about:
      'cancel an unfinished change, such as adding a node; if the change is still running, stop it first with "cluster stop-operation"',
    options: { ...consentOptions('cluster'), ...lockoutOption, ...auditReasonOption },
    notes: `
If a new node is still joining the cluster, the node is not added. If a node's data was being
moved, the node uses the old or the new directory, whichever has all the data. Changes from
"cluster configure" that are not fully applied are discarded. A certificate rotation is
abandoned only if it is the only unfinished change. After you abandon a change, run
"cluster apply" to update the hosts.

You can abandon "cluster destroy" as long as it has not deleted anything. If nodes were already
stopped, run "cluster apply" afterwards to start them. You can abandon a restore or
recovery as long as the restored data has received no writes. When you abandon a restore or
recovery, the nodes start immediately with their previous data.`,
    async run(given, client) {
      const { clusterId, name, nodes, keys } = await awaitObservedCluster(client, given.cluster);
      checkConfirmedName(given, name);
      const request = { kind: 'abandon', clusterId } as const;
      const preview = await previewChange(client, request);
      const discardsWork = keys?.replacement || nodes.some(({ standing }) => standing !== 'voter');
      const question = discardsWork && { what: preview.warnings.join(' '), names: [name], notes: [] };
      await makeAndPrintChange(given, client, { request, preview, ...question });
    },
  }),
  defineCommand('cluster destroy <cluster>', {
    about: 'delete all nodes of a cluster and their data',
    options: {
      '--accept-loss': 'delete the data even if the last writes are missing from the archive',
      '--accept-outage': 'destroy it even if it is the only side of a pair that serves clients',
      ...consentOptions('cluster'),
      ...auditReasonOption,
    },
    async run(given, client) {
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      checkConfirmedName(given, name);
      await awaitObservedCluster(client, clusterId);
      await makeAndPrintChange(given, client, { request: { kind: 'clusterDestroy', clusterId } });
    },
  }),
];

/** null: authentication is off. undefined: no node has answered in time. */
async function findLogin(client: EngineClient, { clusterId, settings, lastApplied }: ClusterView) {
  const signal = AbortSignal.timeout(LOGIN_LOOKUP_MS);
  const state = await client.users.get({ clusterId, asKnownBy: null }, { signal }).catch(() => undefined);
  const needsCertificate = (lastApplied?.settings ?? settings)?.clientCertificates === undefined;
  return (
    state && chooseLogin({ state, certificates: await client.users.certificates({ clusterId }), needsCertificate })
  );
}

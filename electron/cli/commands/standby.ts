/** Creates, promotes and detaches a standby, which follows etcd or another cluster. */
import { parseEtcdEndpoint, type StandbySourceRequest } from '../../contract/changes/standby.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { checkOptionsMatchCluster, loadClusterRequest, newClusterOptions } from '../parsing/cluster-options.ts';
import { type CommandArgs, defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { fetchStoredCluster, parseNewName } from '../parsing/find.ts';
import { auditReasonOption, commaListOption, consentOptions, outageOption } from '../parsing/options.ts';
import { readCertificateFile, secretFromStdin } from '../parsing/text-input.ts';
import { UsageError } from '../printing/errors.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { checkConfirmedName } from '../running/consent.ts';

const etcdOptions = {
  '--from <endpoints>': commaListOption('follow the etcd cluster at these endpoints'),
  '--cacert <file>': "CA that verifies etcd's certificate, as for etcdctl",
  '--cert <file>': 'client certificate for etcd, of a user with the root role',
  '--key <file>': 'private key of that certificate',
  '--user <name>': 'log in to etcd as this user; the password is read from stdin, or asked for',
};

export const standbyCommands = [
  defineCommandGroup(
    'standby',
    'move in from etcd, or survive the loss of a site, with a cluster that follows another',
  ),
  defineCommand('standby create <name>', {
    about: 'create a cluster that follows a source, and serves no clients until it is promoted',
    options: {
      '--of <cluster>': 'follow this cluster, and take over its settings, certificates, backups and alerts',
      ...etcdOptions,
      ...newClusterOptions,
      '--accept-loss': 'set the data of a former source aside even if it has writes that its successor lacks',
      ...outageOption,
      ...consentOptions('name'),
      ...auditReasonOption,
    },
    notes: `
The command checks the source from the standby's hosts, shows its plan, and asks for confirmation.
The source is not changed. If the command is interrupted, run it again.

For etcd, give the endpoints of its members, not a proxy or a load balancer. The plan proposes the
settings that suit it. If it has never compacted, choose with --auto-compaction: --yes alone keeps
all history.

With the name of an existing cluster, omit --hosts. A standby that follows this source only gets
the new endpoints and credentials. Any other cluster, such as a former source or a standby that
has stopped, starts again from a snapshot of the source, and its own data is set aside.
Exit code 2 means that you did not confirm, so nothing was changed.`,
    prepare(given) {
      const stray = given.flags.find((flag) => Object.keys(etcdOptions).some((one) => one.startsWith(`${flag} `)));
      if (given.of !== undefined && stray) throw new UsageError(`${stray} is for etcd, and does not go with --of`);
      if (given.from === undefined && stray) throw new UsageError(`${stray} needs --from`);
      if (given.user?.includes(':'))
        throw new UsageError('--user takes only the name, because other users of this computer can see a command line');
      return parseNewName(given.name);
    },
    async run(given, client, name) {
      checkConfirmedName(given, name);
      const fleet = await client.fleet.get();
      const existing = fleet.clusters.find((one) => one.name === name);
      if (existing) checkOptionsMatchCluster(fleet, existing, given);
      else if ((given.of ?? given.from) === undefined)
        throw new UsageError('specify the source: --of CLUSTER, or --from ENDPOINTS for etcd');
      const cluster = existing
        ? { name, hostIds: [], peerPort: null, clientPort: null }
        : await loadClusterRequest(fleet, name, given);
      await makeAndPrintChange(given, client, {
        request: { kind: 'standbyCreate', ...cluster, source: await sourceOf(given, client) },
        previewLines: [],
        waitingFor: 'copying the source',
      });
    },
  }),
  defineCommand('standby promote <cluster>', {
    about: 'freeze the source, and let the standby serve clients in its place',
    options: {
      '--accept-loss': 'promote even if the source is lost, or the standby has stopped following',
      '--refuse-clients': 'promote even if the standby cannot get the latest CAs or settings of its source',
      ...consentOptions('name'),
      ...auditReasonOption,
    },
    notes: `
A planned promotion loses no write, watch or lease. If it fails, the source is thawed again.
The nodes finish it even if the command is interrupted.

With --accept-loss, a standby that cannot get the last writes opens with the data that it has.
Revisions then skip ahead and leases expire, as after a recovery.
Exit code 2 means that you did not confirm, so nothing was changed.`,
    async run(given, client) {
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      checkConfirmedName(given, name);
      await makeAndPrintChange(given, client, { request: { kind: 'standbyPromote', clusterId } });
    },
  }),
  defineCommand('standby detach <cluster>', {
    about: "end a promoted standby's watch over its former source, and revoke and delete its credentials for it",
    options: {
      '--accept-loss': 'detach even if the former source is not frozen, so that it can accept writes if it returns',
      ...consentOptions('name'),
      ...auditReasonOption,
    },
    notes: `
The former source stays frozen, but nothing freezes it again or notices its writes.
Synod cannot revoke a certificate or password of etcd, and only deletes its own copies.
To remove a standby that was not promoted, use "cluster destroy".`,
    async run(given, client) {
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      checkConfirmedName(given, name);
      await makeAndPrintChange(given, client, { request: { kind: 'standbyDetach', clusterId } });
    },
  }),
];

async function sourceOf(
  { of, from, cacert, cert, key, user }: CommandArgs<typeof etcdOptions> & { of?: string | undefined },
  client: EngineClient,
): Promise<StandbySourceRequest | undefined> {
  if (of !== undefined) return { kind: 'cluster', clusterId: (await fetchStoredCluster(client, of)).clusterId };
  if (from === undefined) return undefined;
  const endpoints = from.split(',').map((text) => {
    const endpoint = parseEtcdEndpoint(text, { hasTlsFiles: (cacert ?? cert) !== undefined });
    if (endpoint === null) throw new UsageError('--from takes endpoints such as https://etcd1:2379');
    return endpoint;
  });
  const read = (file: string | undefined) => (file === undefined ? undefined : readCertificateFile(file));
  const files = { ca: await read(cacert), cert: await read(cert), key: await read(key) };
  const password = user === undefined ? undefined : await secretFromStdin('--user', `password of ${user}: `);
  return { kind: 'etcd', endpoints, ...files, user, password };
}

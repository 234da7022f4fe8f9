/** `synod auth trust|revoke|client-ca`: which clients' certificates a cluster admits. */
import { type Command, Option } from 'commander';
import type { ClusterTrust, TrustChange } from '../../contract/cas.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { readCertificateFile, readCertificateFiles } from '../certificate-file.ts';
import { type GlobalOptions, printResult, UsageError } from '../context.ts';
import { describeOutcome, follow } from '../follow.ts';
import { type Lines, paragraphs } from '../lines.ts';
import { table } from '../table.ts';
import { tellFirst } from '../told-first.ts';
import { day } from './ca.ts';
import { ofCluster, type PreviewedOptions, previewed, withData } from './data-options.ts';

/** "SHA256:" and sixteen digits. */
const SHOWN_FINGERPRINT = 23;

interface RevokeOptions extends PreviewedOptions {
  readonly file?: string;
  readonly serial?: string;
  readonly user?: string;
}

type ChangeOf = (client: EngineClient, clusterId: string) => TrustChange | Promise<TrustChange>;

export function addTrustCommands(program: Command, auth: Command): void {
  const run = (given: PreviewedOptions, changeOf: ChangeOf) =>
    withData(program, given, async (client, { clusterId }) => {
      const options = program.opts<GlobalOptions>();
      const change = await changeOf(client, clusterId);
      const preview = await client.cas.preview({ clusterId, change });
      if (!(await tellFirst(preview, { options, isAgreed: given.yes === true }))) return;
      const { operationId } = await client.cas.change({ clusterId, change, why: given.why ?? null });
      const operation = await follow(client, operationId);
      printResult(options, { ok: true, operation }, () => describeOutcome(operation));
    });

  ofCluster(auth.command('trust'))
    .description("show the cluster's intermediate, its authorities for clients, and issued and revoked certificates")
    .action((given: PreviewedOptions) =>
      withData(program, given, async (client, { clusterId }) => {
        const trust = await client.cas.ofCluster({ clusterId });
        printResult(program.opts(), { ok: true, ...trust }, () => describe(trust));
      }),
    );

  previewed(auth.command('revoke'))
    .description('refuse one client certificate on every node, and close its connections')
    .addOption(new Option('--user <name>', 'the one issued for this user, or for "operator"').conflicts('file'))
    .addOption(new Option('--serial <hex>', 'the one with this number; see "synod auth trust"').conflicts('user'))
    .addOption(new Option('--file <file>', 'the one in this file').conflicts('serial'))
    .action(({ file, serial, user, ...given }: RevokeOptions) =>
      run(given, async (client, clusterId) => {
        if (file !== undefined) return { kind: 'revokeFile', file: await readCertificateFile(file) };
        if (serial !== undefined) return { kind: 'revokeSerial', serial };
        if (user === undefined) throw new UsageError('name the certificate with --user, --serial or --file');
        return { kind: 'revokeSerial', serial: onlySerialOf(user, await client.cas.ofCluster({ clusterId })) };
      }),
    );

  const clientCa = auth.command('client-ca').description('trust further authorities, for clients only');
  previewed(clientCa.command('add'))
    .argument('<files...>')
    .description('admit the clients of an authority; of a chain, only the lowest one is trusted')
    .action((files: string[], given: PreviewedOptions) =>
      run(given, async () => ({ kind: 'clientCaAdd', files: await readCertificateFiles(files) })),
    );
  previewed(clientCa.command('remove'))
    .argument('<fingerprint>', 'or its beginning, as "synod auth trust" shows it')
    .description('refuse the clients of an authority again, and close their connections')
    .action((fingerprint: string, given: PreviewedOptions) =>
      run(given, () => ({ kind: 'clientCaRemove', fingerprint })),
    );
}

function onlySerialOf(user: string, { issued }: ClusterTrust): string {
  const own = issued.filter(({ name }) => name === user);
  const [one, ...others] = own;
  if (one === undefined)
    throw new UsageError(`this console knows no valid certificate of ${user}. Name it with --file or --serial`);
  if (others.length === 0) return one.serial;
  throw new UsageError(
    `${user} has ${own.length} valid certificates. Name one:`,
    own.map(
      ({ serial, untilUnixMs, isLatest }) =>
        `--serial ${serial} (until ${day(untilUnixMs)}${isLatest ? ', the latest' : ''})`,
    ),
  );
}

function describe({ ca, clientCas, issued, revoked }: ClusterTrust): Lines {
  const section = (none: string, head: string[], rows: string[][]) => (rows.length === 0 ? none : table(head, rows));
  return paragraphs([
    ca === null
      ? "The cluster's own authority signs the certificates that nodes show to clients."
      : [
          `The intermediate ${ca.subject}${ca.name === null ? '' : ` (${ca.name})`} signs the certificates that nodes show to clients, until ${day(ca.untilUnixMs)}.`,
          `Its root is ${ca.root}.${ca.hasKey ? '' : ' Its key is not on this console.'}`,
        ],
    section(
      'No further authorities for clients.',
      ['authority for clients', 'until', 'fingerprint'],
      clientCas.map((one) => [one.subject, day(one.untilUnixMs), one.fingerprint.slice(0, SHOWN_FINGERPRINT)]),
    ),
    section(
      'This console has issued no valid certificates.',
      ['issued for', 'until', 'serial', 'files'],
      issued.map((one) => [one.name, day(one.untilUnixMs), one.serial, one.isLatest ? 'here' : 'replaced']),
    ),
    section(
      'Nothing is revoked.',
      ['revoked', 'on', 'serial'],
      revoked.map((one) => [one.name ?? 'unknown', day(one.atUnixMs), one.serial]),
    ),
  ]);
}

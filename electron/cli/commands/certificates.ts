/** Who signs a cluster's certificates, how they are replaced, and which clients' certificates it admits. */
import { type ClusterTrust, type StoredCa, caKeyTypes, type TrustChange } from '../../contract/changes/cas.ts';
import type { TableColumns } from '../../contract/basics/table-columns.ts';
import { certificateColumns, utcDay } from '../../shared/tables.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { formatSynodCommand } from '../printing/rerun-command.ts';
import { defineCommand, type CommandArgs, defineCommandGroup } from '../parsing/command.ts';
import { makeAndPrintChange } from '../running/change.ts';
import { requireConsent, checkConfirmedName } from '../running/consent.ts';
import { UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printResult } from '../printing/result.ts';
import { parseNewName, fetchStoredCluster } from '../parsing/find.ts';
import { type OutputLines, joinParagraphs } from '../printing/lines.ts';
import { resolveLocalPath } from '../starting/local-path.ts';
import {
  clusterOption,
  consentOptions,
  outputFileOption,
  passphraseOption,
  previewedChangeOptions,
  auditReasonOption,
  lockoutOption,
} from '../parsing/options.ts';
import { saveOutputFile } from '../running/output-file.ts';
import { formatTable } from '../printing/table.ts';
import { isAtTerminal } from '../starting/terminal.ts';
import { readCertificateFile, readCertificateFiles, secretFromStdin } from '../parsing/text-input.ts';

const rotateOptions = {
  '--clients': 'renew all client certificates stored on this computer, not only those that expire within 30 days',
  '--authority':
    'also replace the CA, and pause so that you can give clients new certificates; the nodes trust both CAs until you run --finish',
  '--finish':
    'stop trusting the old CA, and refuse clients that still use its certificates; with --authority, do not pause',
  '--ca <name>': 'use this intermediate CA to sign the certificates that nodes present to clients',
  '--own-ca': {
    about: "use the cluster's own CA to sign the certificates that nodes present to clients",
    conflicts: ['ca'],
  },
  ...consentOptions('cluster'),
  ...auditReasonOption,
};

export const certificateCommands = [
  defineCommand('cluster rotate-certificates <cluster>', {
    about: "renew the nodes' certificates and keys, or replace their CA",
    options: rotateOptions,
    notes: `
Renewal works even without a quorum or with expired certificates. Hosts that do not respond are
skipped; repeat the command when they are back. No node is restarted. If the command is
interrupted, run it again.

An expired CA is replaced without a pause. If the CA key is lost, use --authority.

Add --authority when you switch between the cluster's own CA and a company CA, or between
company CAs with different roots. Clients then need new certificate files.`,
    async run(given, client) {
      const { clusterId, name, keys } = await fetchStoredCluster(client, given.cluster);
      checkConfirmedName(given, name);
      const { authority = false, finish = false, clients = false } = given;
      const ca = given.ownCa ? null : given.ca;
      await makeAndPrintChange(given, client, {
        request: { kind: 'certificatesRotate', clusterId, authority, finish, clients, ca },
        what: finish && keys?.replacement ? `This finishes the CA replacement of ${name}.` : undefined,
      });
    },
  }),
  defineCommand('auth certificates', {
    about: "list the cluster's certificates that are stored on this computer",
    options: clusterOption,
    async run(given, client) {
      const { clusterId } = await fetchStoredCluster(client, given.cluster);
      const certificates = await client.users.certificates({ clusterId });
      printResult(given, { certificates }, () => formatTable(certificates, certificateColumns) ?? 'No certificates.');
    },
  }),
  defineCommand('auth trust', {
    about: 'show which CAs the cluster uses, and which certificates have been issued or revoked',
    options: clusterOption,
    async run(given, client) {
      const { clusterId } = await fetchStoredCluster(client, given.cluster);
      const trust = await client.cas.ofCluster({ clusterId });
      printResult(given, trust, () => describeTrust(trust));
    },
  }),
  defineCommand('auth revoke', {
    about: 'revoke a client certificate and close its connections',
    options: {
      '--user <name>': {
        about:
          'revoke the certificate issued to this user; "operator" selects the default certificate from "cluster access"',
        conflicts: ['file'],
      },
      '--serial <hex>': {
        about: 'revoke the certificate with this serial number, as listed by "auth trust"',
        conflicts: ['user'],
      },
      '--file <file>': { about: 'revoke the certificate in this file', conflicts: ['serial'] },
      ...lockoutOption,
      ...previewedChangeOptions,
    },
    run: ({ file, serial, user, ...given }, client) =>
      changeTrust(given, client, async (clusterId) => {
        if (file !== undefined) return { kind: 'revokeFile', file: await readCertificateFile(file) };
        if (serial !== undefined) return { kind: 'revokeSerial', serial };
        if (user === undefined) throw new UsageError('specify the certificate with --user, --serial or --file');
        return { kind: 'revokeSerial', serial: onlySerialOf(user, await client.cas.ofCluster({ clusterId })) };
      }),
  }),
  defineCommandGroup('auth client-ca', 'manage additional CAs that are trusted only for client certificates'),
  defineCommand('auth client-ca add <files...>', {
    about:
      'accept client certificates issued by a CA; if you pass a certificate chain, only its lowest intermediate CA is trusted, not its root',
    options: previewedChangeOptions,
    run: (given, client) =>
      changeTrust(given, client, async () => ({ kind: 'clientCaAdd', files: await readCertificateFiles(given.files) })),
  }),
  defineCommand('auth client-ca remove <fingerprint>', {
    about: 'stop accepting client certificates issued by a CA, and disconnect the clients that use them',
    args: { fingerprint: 'fingerprint of the CA as listed by "auth trust", or its first characters' },
    options: { ...lockoutOption, ...previewedChangeOptions },
    run: ({ fingerprint, ...given }, client) =>
      changeTrust(given, client, () => ({ kind: 'clientCaRemove', fingerprint })),
  }),
  defineCommandGroup('ca', "manage your company's intermediate CAs, which can sign cluster certificates"),
  defineCommand('ca import <name> <files...>', {
    about: 'import an intermediate CA, or the certificate that your company issued in response to "ca request"',
    options: { ...passphraseOption, ...auditReasonOption },
    notes: `
The files must contain the certificate chain up to the root. They must also contain the private
key, unless "ca request" created that key. The supported formats are PEM, DER, PKCS #7 (.p7b)
and Vault's JSON. The private key is stored unencrypted on this computer, in Synod's state
directory.`,
    engine: 'anew',
    prepare: async (given) => ({
      name: parseNewName(given.name),
      files: await readCertificateFiles(given.files),
      passphrase: given.passphraseStdin ? await readPassphrase() : null,
    }),
    async run(given, client, order) {
      const ca = await client.cas.add(order).catch(async (error: unknown) => {
        if (order.passphrase !== null || toCliFailure(error).kind !== 'wrongPassphrase') throw error;
        if (!isAtTerminal()) throw new UsageError('the key is encrypted; use --passphrase-stdin');
        return client.cas.add({ ...order, passphrase: await readPassphrase() });
      });
      printResult(given, { ca }, () => [
        formatTable([ca], caColumns) ?? [],
        `To create a cluster with this CA: ${formatSynodCommand(['cluster', 'create', 'NAME', '--hosts', 'HOSTS', '--ca', ca.name])}`,
        `To use it for an existing cluster: ${formatSynodCommand(['cluster', 'rotate-certificates', 'NAME', '--ca', ca.name])}`,
      ]);
    },
  }),
  defineCommand('ca request <name>', {
    about: "create a certificate signing request for your company's CA; the private key stays on this computer",
    options: {
      ...outputFileOption,
      '--subject <name>': 'certificate subject, such as "O=Example, CN=Orders CA" (default: "CN=Synod NAME")',
      '--key-type <type>': {
        about: 'type of the private key: EC P-256 or 3072-bit RSA',
        choices: caKeyTypes,
        default: 'ec',
      },
      ...auditReasonOption,
    },
    engine: 'anew',
    prepare: (given) => parseNewName(given.name),
    async run({ out, subject = null, keyType, ...given }, client, name) {
      const request = () => client.cas.request({ name, subject, keyType });
      await saveOutputFile(out, async (write) => write((await request()).request), { isPublic: true });
      printResult(given, { name, path: resolveLocalPath(out) }, () => [
        `Have ${out} signed as a subordinate CA.`,
        `Then import the signed certificate with its chain up to the root: ${formatSynodCommand(['ca', 'import', name, 'FILES'])}`,
      ]);
    },
  }),
  defineCommand('ca list', {
    about: 'list intermediate CAs and pending signing requests',
    engine: 'reading',
    async run(given, client) {
      const cas = await client.cas.list();
      printResult(given, { cas }, () => formatTable(cas, caColumns) ?? 'No intermediate CAs.');
    },
  }),
  defineCommand('ca remove <name>', {
    about: 'delete an intermediate CA and its key; clusters that use the CA keep their own copy',
    options: { ...consentOptions('name'), ...auditReasonOption },
    prepare: (given) => parseNewName(given.name),
    async run(given, client, name) {
      if ((await client.cas.list()).some((one) => one.name === name)) {
        checkConfirmedName(given, name);
        await requireConsent(given, { what: `This deletes the key of the intermediate CA ${name}.`, names: [name] });
      }
      await client.cas.remove({ name });
      printResult(given, { name }, () => `${name} was removed.`);
    },
  }),
];

const readPassphrase = () => secretFromStdin('--passphrase-stdin', 'Passphrase of the key: ');

async function changeTrust(
  given: CommandArgs<typeof previewedChangeOptions>,
  client: EngineClient,
  changeOf: (clusterId: string) => TrustChange | Promise<TrustChange>,
): Promise<void> {
  const { clusterId } = await fetchStoredCluster(client, given.cluster);
  const change = await changeOf(clusterId);
  await makeAndPrintChange(given, client, { request: { kind: 'trustChange', clusterId, change }, previewLines: [] });
}

function onlySerialOf(user: string, { issued }: ClusterTrust): string {
  const own = issued.filter(({ name }) => name === user);
  const [one, ...others] = own;
  if (one === undefined)
    throw new UsageError(
      `this console has no record of a valid certificate for ${user}. Specify the certificate with --file or --serial`,
    );
  if (others.length === 0) return one.serial;
  throw new UsageError(
    `${user} has ${own.length} valid certificates. Specify one of them:`,
    own.map(
      ({ serial, untilUnixMs, isLatest }) =>
        `--serial ${serial} (until ${utcDay(untilUnixMs)}${isLatest ? ', the latest' : ''})`,
    ),
  );
}

/** "SHA256:" and sixteen digits. */
const SHOWN_FINGERPRINT = 23;

function describeTrust({ ca, clientCas, issued, revoked }: ClusterTrust): OutputLines {
  return joinParagraphs([
    ca === null
      ? "The cluster's own CA signs the certificates that nodes present to clients."
      : [
          `The intermediate CA ${ca.subject}${ca.name === null ? '' : ` (${ca.name})`} signs the certificates that nodes present to clients, until ${utcDay(ca.untilUnixMs)}.`,
          `Its root is ${ca.root}.${ca.hasKey ? '' : ' Its key is not on this console.'}`,
        ],
    formatTable(clientCas, {
      'client CA': (one) => one.subject,
      until: (one) => utcDay(one.untilUnixMs),
      fingerprint: (one) => one.fingerprint.slice(0, SHOWN_FINGERPRINT),
    }) ?? 'No additional client CAs.',
    formatTable(issued, {
      'issued for': (one) => one.name,
      until: (one) => utcDay(one.untilUnixMs),
      serial: (one) => one.serial,
      files: (one) => (one.isLatest ? 'here' : 'replaced'),
    }) ?? 'This console has issued no valid certificates.',
    formatTable(revoked, {
      revoked: (one) => one.name ?? null,
      on: (one) => utcDay(one.atUnixMs),
      serial: (one) => one.serial,
    }) ?? 'No revoked certificates.',
  ]);
}

const caColumns: TableColumns<StoredCa> = {
  name: (one) => one.name,
  subject: ({ signed }) => signed?.subject ?? 'waiting for its certificate',
  root: ({ signed }) => signed?.root ?? '',
  until: ({ signed }) => (signed === null ? '' : utcDay(signed.untilUnixMs)),
};

/** Shares a cluster with another console. */
import { pluralize } from '../../../cluster-node/shared/contract/common/wording.ts';
import {
  type ClusterAdoption,
  hasHostMajorityAnswered,
  MAX_CA_KEY_FILE_CHARACTERS,
  passphraseSchema,
  type ClusterRecordStatus,
} from '../../contract/changes/adoption.ts';
import { undecodedPassphrase } from '../../engine/migrations/key-passphrase.ts';
import { adoptedNodeColumns } from '../../shared/tables.ts';
import { defineCommand } from '../parsing/command.ts';
import { requireConsent } from '../running/consent.ts';
import { UsageError } from '../printing/errors.ts';
import { toCliFailure } from '../printing/failure.ts';
import { printNote, printResult } from '../printing/result.ts';
import { findHost, fetchStoredCluster } from '../parsing/find.ts';
import { nextStepWithHints } from '../printing/hints.ts';
import { type OutputLines, labelledLines } from '../printing/lines.ts';
import {
  auditReasonOption,
  clusterOption,
  outputFileOption,
  passphraseOption,
  repeatedOption,
} from '../parsing/options.ts';
import { saveOutputFile } from '../running/output-file.ts';
import { formatTable } from '../printing/table.ts';
import { askUser, withPromptLock, isAtTerminal } from '../starting/terminal.ts';
import { readSecretInput, readTextInput, secretFromStdin } from '../parsing/text-input.ts';
import { formatInstant } from '../printing/times.ts';

export const adoptCommands = [
  defineCommand('cluster adopt', {
    about:
      'start managing a Synod cluster that was created from another computer; run it again to trust a new host or CA of the cluster',
    options: {
      '--host <host>': { ...repeatedOption("a host that runs one of the cluster's nodes"), isRequired: true },
      '--authority <SHA256:…>': 'fail unless the cluster CA has this fingerprint, which "cluster export-keys" prints',
      '--yes':
        'adopt the cluster without asking; a script without --yes only shows what was found, and exits with code 2',
      ...clusterOption,
      ...auditReasonOption,
    },
    async run(given, client) {
      const fleet = await client.fleet.get();
      const names = given.host.flatMap((list) => list.split(','));
      const hostIds = names.map((name) => findHost(fleet, name.trim()).hostId);
      const request = { hostIds, cluster: given.cluster ?? null, authority: given.authority ?? null };
      const found = await client.clusters.previewAdoption(request);
      const show = () => printResult(given, { adopted: false, adoption: found }, () => describe(found));
      const lead = 'Nothing was adopted. To adopt the cluster';
      await requireConsent(given, { show, needsStdout: true, question: `Adopt ${found.name}?`, lead });
      const { digest, newHosts } = found;
      const adoption = { ...(await client.clusters.adopt({ ...request, digest })), newHosts };
      printResult(given, { adopted: true, adoption }, () => ({
        outcome: `${adoption.name} was adopted.`,
        details: given.yes ? describe(found) : [],
        full: () => [given.yes ? describe(found) : [], `${adoption.name} was adopted.`],
      }));
      for (const { name } of newHosts) printNote(`${name} was added. Trust its host key: synod host trust ${name}`);
    },
  }),
  defineCommand('cluster export-keys <cluster>', {
    about:
      "write the private key of the cluster's CA to an encrypted file, which you can import on another computer or keep as a backup",
    options: { ...outputFileOption, ...passphraseOption, ...auditReasonOption },
    async run({ out: file, ...given }, client) {
      const { clusterId, name } = await fetchStoredCluster(client, given.cluster);
      const passphrase = await newPassphrase(given.passphraseStdin === true);
      const authority = await saveOutputFile(file, async (write) => {
        const exported = await client.clusters.exportKeys({ clusterId, passphrase });
        await write(exported.sealed);
        return exported.authority;
      });
      await client.clusters.noteKeysSaved({ clusterId, authority });
      const text = `The CA key of ${name} is in ${file}, encrypted. Fingerprint of the CA: ${authority}`;
      printResult(given, { file, authority }, () => text);
    },
  }),
  defineCommand('cluster import-keys <file>', {
    about: 'import a CA key written by "cluster export-keys"; you can do this before or after "cluster adopt"',
    options: { ...passphraseOption, ...auditReasonOption },
    engine: 'anew',
    prepare: ({ file }) => readTextInput(file, { what: 'a key file', maxCharacters: MAX_CA_KEY_FILE_CHARACTERS }),
    async run({ file, ...given }, client, { text: sealed }) {
      if (sealed === '')
        throw new UsageError(`${file} is empty. Export the key again: synod cluster export-keys --out FILE`);
      const { secret, bytes } = given.passphraseStdin
        ? await readSecretInput('--passphrase-stdin', 'Passphrase: ')
        : { secret: await asked('Passphrase: ') };
      const taken = await client.clusters.importKeys({ sealed, passphrase: secret }).catch((error: unknown) => {
        const undecoded = bytes && undecodedPassphrase(bytes, secret);
        if (!undecoded || toCliFailure(error).kind !== 'wrongPassphrase') throw error;
        return client.clusters.importKeys({ sealed, passphrase: undecoded });
      });
      const text = `This console now has the CA key of ${taken.name}. Fingerprint of the CA: ${taken.authority}`;
      printResult(given, taken, () => text);
    },
  }),
  defineCommand('cluster shared <cluster>', {
    about:
      'show who is changing the cluster now, and whether this computer has missed configuration changes made from other computers',
    async run(given, client) {
      const { clusterId } = await fetchStoredCluster(client, given.cluster);
      const shared = await client.clusters.shared({ clusterId });
      printResult(given, { shared }, () => describeShared(shared));
    },
  }),
];

const standings: Readonly<Record<ClusterAdoption['standing'], string>> = {
  new: 'new to this console',
  behind: 'changed by another console since this console last read it',
  same: 'already known to this console',
};

function describe(found: ClusterAdoption): OutputLines {
  const { lastOperation: last } = found;
  const when = formatInstant(last.startedAtUnixMs);
  const known = found.isAuthorityKnown
    ? 'known to this console'
    : 'new to this console: compare it with the fingerprint on the other console';
  return [
    `${found.name} (${found.clusterId}), installation mode ${found.place}, record ${found.sequence}: ${standings[found.standing]}`,
    `CA ${found.authority}, ${known}`,
    found.hasKey
      ? 'the CA key is on this console: all commands work'
      : 'the CA key is not on this console: status, kv, backup, restart, failover and destroy work. For other commands, run import-keys first, or rotate-certificates --authority if the key is lost',
    `last: "${last.title}" by ${last.who} at ${when}: ${last.result}`,
    formatTable(found.members, adoptedNodeColumns) ?? [],
    ...found.differences.map((difference) => `differs: ${difference}`),
  ];
}

async function newPassphrase(isFromStdin: boolean): Promise<string> {
  const question = 'Passphrase for the file: ';
  const passphrase = await (isFromStdin ? secretFromStdin('--passphrase-stdin', question) : asked(question));
  const parsed = passphraseSchema.safeParse(passphrase);
  if (!parsed.success) throw new UsageError(parsed.error.issues[0]?.message ?? 'this passphrase is not valid');
  if (!isFromStdin && (await asked('Repeat the passphrase: ')) !== passphrase)
    throw new UsageError('the passphrases do not match');
  return passphrase;
}

async function asked(question: string): Promise<string> {
  if (!isAtTerminal()) throw new UsageError('there is no terminal to ask for the passphrase; use --passphrase-stdin');
  const answer = await withPromptLock(() => askUser({ text: question, echo: false }));
  if (answer === null) throw new UsageError('no passphrase was given');
  return answer;
}

function describeShared(shared: ClusterRecordStatus): OutputLines {
  const { behind, lock, record, hosts, unreached } = shared;
  const isKnown = hasHostMajorityAnswered(shared);
  const by = lock?.owner == null ? '' : ` by ${lock.owner.who}: "${lock.owner.title}"`;
  const noLock = isKnown
    ? 'no console is changing the cluster'
    : 'it is unknown whether a console is changing the cluster';
  const upToDate = isKnown ? 'this console is up to date' : 'it is unknown whether this console is up to date';
  return [
    lock === null ? noLock : `lock on ${lock.host}: ${lock.state}${by}, ${lock.leftSeconds} s left`,
    record === null
      ? 'no record was found'
      : `record ${record.sequence}: "${record.title}" by ${record.who} at ${formatInstant(record.startedAtUnixMs)}: ${record.result}`,
    behind === null ? upToDate : [behind.message, labelledLines('  next: ', nextStepWithHints(behind))],
    `${hosts - unreached.length} of ${pluralize(hosts, 'host')} responded`,
    ...unreached,
  ];
}

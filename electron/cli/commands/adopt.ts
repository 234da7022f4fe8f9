/** `synod cluster adopt|export-keys|import-keys`: shares a cluster with another console. */
import { rm } from 'node:fs/promises';
import { dirname } from 'node:path';
import type { Command } from 'commander';
import { type Adoption, passphraseSchema, MAX_SEALED_CHARACTERS } from '../../contract/adoption.ts';
import { createPrivateFile, syncFolder } from '../../engine/computer/private-files.ts';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { again } from '../again.ts';
import {
  failureIn,
  type GlobalOptions,
  note,
  planExitCodes,
  printResult,
  UsageError,
  withEngine,
  withEngineAnew,
} from '../context.ts';
import { findCluster, findHost } from '../find.ts';
import type { Lines } from '../lines.ts';
import { localPath } from '../local-path.ts';
import { collect } from '../options.ts';
import { readingsOfSecret, secretFromStdin } from '../secret.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { ask, inTurn, isAtTerminal } from '../terminal.ts';
import { readText } from '../text-input.ts';

interface AdoptOptions {
  readonly host: string[];
  readonly cluster?: string;
  readonly authority?: string;
  readonly yes?: boolean;
}

export function addAdoptCommands(program: Command, cluster: Command): void {
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);
  const inEngine = <T>(work: (client: EngineClient) => Promise<T>) => withEngine(stateDir(), work);

  cluster
    .command('adopt')
    .description('take over a cluster, or the changes of another console, from the record on its hosts')
    .requiredOption('--host <host>', 'a host of the fleet with a node of the cluster; can be repeated', collect)
    .option('--cluster <cluster>', 'name or id, if the hosts have several clusters')
    .option('--authority <SHA256:…>', 'the expected fingerprint of its certificate authority; export-keys prints it')
    .option('--yes', 'take over the record that is found')
    .addHelpText(
      'after',
      '\nExit codes: 0 taken over, or nothing to take over; 1 failed; 2 only shown, because --yes is missing.',
    )
    .action(async (given: AdoptOptions) => {
      await inEngine(async (client) => {
        await adopt(client, program.opts(), given);
      });
    });

  cluster
    .command('export-keys')
    .argument('<cluster>')
    .description(
      "write the key of the cluster's certificate authority to an encrypted file, for another console or a loss of this one",
    )
    .requiredOption('--out <file>', 'the file to create; it must not exist yet')
    .option('--passphrase-stdin', 'read the passphrase from stdin')
    .action(async (name: string, given: { out: string; passphraseStdin?: boolean }) => {
      await inEngine(async (client) => {
        const { clusterId } = findCluster(await client.fleet.get(), name);
        const passphrase = await newPassphrase(given.passphraseStdin === true);
        const { authority } = await writeNew(given.out, () => client.clusters.exportKeys({ clusterId, passphrase }));
        await client.clusters.noteKeysSaved({ clusterId, authority });
        printResult(
          program.opts(),
          { ok: true, file: given.out, authority },
          () =>
            `The key of ${name} is in ${given.out}, encrypted. Fingerprint of the certificate authority: ${authority}`,
        );
      });
    });

  cluster
    .command('import-keys')
    .argument('<file>')
    .description('import a file written by export-keys, before or after adopting the cluster')
    .option('--passphrase-stdin', 'read the passphrase from stdin')
    .action(async (file: string, given: { passphraseStdin?: boolean }) => {
      await withEngineAnew(stateDir(), async (client) => {
        const { text: sealed } = await readText(file, { what: 'a file of keys', maxCharacters: MAX_SEALED_CHARACTERS });
        const { secret, undecoded } = given.passphraseStdin
          ? await readingsOfSecret('--passphrase-stdin', 'Passphrase: ')
          : { secret: await asked('Passphrase: ') };
        const taken = await client.clusters.importKeys({ sealed, passphrase: secret }).catch((error: unknown) => {
          // An earlier release may have sealed the file.
          if (undecoded === undefined || failureIn(error).kind !== 'wrongPassphrase') throw error;
          return client.clusters.importKeys({ sealed, passphrase: undecoded });
        });
        printResult(
          program.opts(),
          { ok: true, ...taken },
          () =>
            `This console now has the key of ${taken.name}. Fingerprint of the certificate authority: ${taken.authority}`,
        );
      });
    });
}

/** Returns once the file is on its disk. It is created first, so that a wrong path exports nothing. */
async function writeNew<T extends { sealed: string }>(name: string, exportKeys: () => Promise<T>): Promise<T> {
  const notWritten = (error: unknown) => {
    throw new UsageError(`cannot write ${name}: ${(error as Error).message}`);
  };
  const file = await createPrivateFile(localPath(name)).catch(notWritten);
  try {
    const exported = await exportKeys();
    await file.writeFile(exported.sealed).catch(notWritten);
    await file.sync().catch(notWritten);
    // Some file systems and permissions do not let a folder be synced.
    await syncFolder(dirname(localPath(name))).catch(() => undefined);
    return exported;
  } catch (error) {
    await rm(localPath(name), { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

async function adopt(client: EngineClient, options: GlobalOptions, given: AdoptOptions): Promise<void> {
  const fleet = await client.fleet.get();
  const hostIds = given.host.flatMap((names) => names.split(',')).map((name) => findHost(fleet, name.trim()).hostId);
  const request = { hostIds, cluster: given.cluster ?? null, authority: given.authority ?? null };
  const found = await client.clusters.lookToAdopt(request);
  if (!given.yes) {
    printResult(options, { ok: true, adopted: false, adoption: found }, () => describe(found));
    note(`Nothing was taken over. To take it over: ${again({ '--yes': true })}`);
    process.exitCode = planExitCodes.pending;
    return;
  }
  const adopted = await client.clusters.adopt({ ...request, digest: found.digest });
  printResult(options, { ok: true, adopted: true, adoption: { ...adopted, newHosts: found.newHosts } }, () => [
    describe(found),
    `${adopted.name} is taken over.`,
  ]);
  for (const { name } of found.newHosts)
    note(
      `${name} was added. Trust its host key (synod host trust ${name}), then run adopt again to get its certificates.`,
    );
}

const standings: Readonly<Record<Adoption['standing'], string>> = {
  new: 'new to this console',
  behind: 'changed by another console since this one last read it',
  same: 'already known to this console',
};

function describe(found: Adoption): Lines {
  const { lastOperation: last } = found;
  const when = new Date(last.startedAtUnixMs).toISOString();
  const believed = found.isAuthorityKnown
    ? 'known to this console'
    : 'new to this console: compare it with the other one';
  return [
    `${found.name} (${found.clusterId}), ${found.place} place, record ${found.sequence}: ${standings[found.standing]}`,
    `certificate authority ${found.authority}, ${believed}`,
    found.hasKey
      ? 'its key is on this console: all commands work'
      : 'its key is not on this console: status, kv, backup, restart, failover and destroy work. For the rest, use import-keys, or rotate-certificates --authority if the key is lost',
    `last: "${last.title}" by ${last.who} at ${when}: ${last.result}`,
    table(
      ['node', 'address', 'host', 'seen'],
      found.members.map((one) => [
        one.name,
        one.address,
        one.hostId === null ? `${one.host} (new)` : one.host,
        one.state,
      ]),
    ),
    ...found.differences.map((difference) => `differs: ${difference}`),
  ];
}

async function newPassphrase(isFromStdin: boolean): Promise<string> {
  const question = 'Passphrase for the file: ';
  const passphrase = await (isFromStdin ? secretFromStdin('--passphrase-stdin', question) : asked(question));
  const parsed = passphraseSchema.safeParse(passphrase);
  if (!parsed.success) throw new UsageError(parsed.error.issues[0]?.message ?? 'this passphrase is not valid');
  if (!isFromStdin && (await asked('Repeat the passphrase: ')) !== passphrase)
    throw new UsageError('the passphrases differ');
  return passphrase;
}

async function asked(question: string): Promise<string> {
  if (!isAtTerminal()) throw new UsageError('there is no terminal to ask for the passphrase; use --passphrase-stdin');
  const answer = await inTurn(() => ask({ text: question, echo: false }));
  if (answer === null) throw new UsageError('no passphrase was given');
  return answer;
}

/** `synod ca`: the company's intermediates that this console keeps for its clusters. */
import { open, rm } from 'node:fs/promises';
import { type Command, Option } from 'commander';
import { type CaRequest, type KeptCa, keyTypes } from '../../contract/cas.ts';
import { commandLine } from '../again.ts';
import { readCertificateFiles } from '../certificate-file.ts';
import { addConsentOption, agree, type Consent } from '../consent.ts';
import {
  failureIn,
  type GlobalOptions,
  printResult,
  UsageError,
  withEngine,
  withEngineAnew,
  withEngineToRead,
} from '../context.ts';
import { parseName } from '../find.ts';
import { localPath } from '../local-path.ts';
import { secretFromStdin } from '../secret.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';
import { isAtTerminal } from '../terminal.ts';

const FILES = `
The files hold, in any order: the intermediate's certificate, all above it up to
the root, and its key, unless "synod ca request" made that. They may be PEM, DER,
PKCS #7 (.p7b) or Vault's JSON. The key is kept in the state folder, unencrypted.`;

export const day = (unixMs: number): string => new Date(unixMs).toISOString().slice(0, 10);

export function addCaCommands(program: Command): void {
  const ca = program.command('ca').description("the company's intermediates, under which clusters can be created");
  const stateDir = () => resolveStateDir(program.opts<GlobalOptions>().state);

  ca.command('import')
    .argument('<name>', 'what this console calls it')
    .argument('<files...>')
    .description('keep an intermediate, or the answer to a request')
    .option('--passphrase-stdin', "read the key's passphrase from stdin")
    .addHelpText('after', FILES)
    .action(async (text: string, names: string[], given: { passphraseStdin?: boolean }) => {
      const asked = { name: parseName(text), files: await readCertificateFiles(names) };
      const secret = () => secretFromStdin('--passphrase-stdin', 'Passphrase of the key: ');
      const passphrase = given.passphraseStdin ? await secret() : null;
      await withEngineAnew(stateDir(), async (client) => {
        const kept = await client.cas.add({ ...asked, passphrase }).catch(async (error: unknown) => {
          if (passphrase !== null || failureIn(error).kind !== 'wrongPassphrase') throw error;
          if (!isAtTerminal()) throw new UsageError('the key is encrypted; use --passphrase-stdin');
          return client.cas.add({ ...asked, passphrase: await secret() });
        });
        printResult(program.opts(), { ok: true, ca: kept }, () => [
          describe([kept]),
          `To create a cluster under it: ${commandLine(['cluster', 'create', 'NAME', '--hosts', 'HOSTS', '--ca', kept.name])}`,
          `For a cluster that exists: ${commandLine(['cluster', 'rotate-certificates', 'NAME', '--ca', kept.name])}`,
        ]);
      });
    });

  ca.command('request')
    .argument('<name>', 'what this console calls it')
    .description("make a key that stays here, and write a request for the company's CA to sign as an intermediate")
    .requiredOption('--out <file>', 'where to write the request; the file must not exist')
    .option('--subject <name>', 'such as "O=Example, CN=Orders CA" (default: "CN=Synod NAME")')
    .addOption(new Option('--key-type <type>', 'P-256, or RSA with 3072 bits').choices(keyTypes).default('ec'))
    .action(async (text: string, given: { out: string; subject?: string; keyType: CaRequest['keyType'] }) => {
      const { out, subject = null, keyType } = given;
      const name = parseName(text);
      await withEngineAnew(stateDir(), async (client) => {
        await writeNew(out, async () => (await client.cas.request({ name, subject, keyType })).request);
        printResult(program.opts(), { ok: true, name, path: localPath(out) }, () => [
          `Have ${out} signed as a subordinate authority.`,
          `Then import the answer with all certificates up to the root: ${commandLine(['ca', 'import', name, 'FILES'])}`,
        ]);
      });
    });

  ca.command('list')
    .description('list the intermediates, and the requests that are not answered yet')
    .action(() =>
      withEngineToRead(stateDir(), async (client) => {
        const cas = await client.cas.list();
        printResult(program.opts(), { ok: true, cas }, () => (cas.length === 0 ? 'No intermediates.' : describe(cas)));
      }),
    );

  addConsentOption(ca.command('remove'))
    .argument('<name>')
    .description('delete an intermediate with its key; clusters that are under it keep their copy')
    .option('--confirm <name>', "like --yes, but only if this is the intermediate's name")
    .action(async (text: string, given: Consent) => {
      const name = parseName(text);
      await withEngine(stateDir(), async (client) => {
        if ((await client.cas.list()).some((one) => one.name === name))
          await agree(given, { what: `This deletes the key of the intermediate ${name}.`, name, isTyped: true });
        await client.cas.remove({ name });
        printResult(program.opts(), { ok: true, name }, () => `${name} was removed.`);
      });
    });
}

/** The file is created first, so that a wrong path makes no key. */
async function writeNew(name: string, make: () => Promise<string>): Promise<void> {
  const file = await open(localPath(name), 'wx').catch((error: unknown) => {
    throw new UsageError(`cannot write ${name}: ${(error as Error).message}`);
  });
  try {
    await file.writeFile(await make());
  } catch (error) {
    await rm(localPath(name), { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

function describe(cas: readonly KeptCa[]) {
  const rows = cas.map(({ name, signed }) =>
    signed === null
      ? [name, 'waits for its certificate', '', '']
      : [name, signed.subject, signed.root, day(signed.untilUnixMs)],
  );
  return table(['name', 'subject', 'root', 'until'], rows);
}

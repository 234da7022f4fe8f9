import { dirname } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import { addConsentOption, agree, type Consent, refuseOtherName } from '../consent.ts';
import { type GlobalOptions, printResult, UsageError, withEngineAnew } from '../context.ts';
import { follow } from '../follow.ts';
import type { Lines } from '../lines.ts';
import { resolveStateDir } from '../state-dir.ts';
import { table } from '../table.ts';

/** A whole number within [min, max], for commander. */
export function wholeNumber(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!Number.isInteger(value) || value < min || value > max)
      throw new InvalidArgumentError(`give a whole number from ${min} to ${max}.`);
    return value;
  };
}

/** `synod lab up|down|status`: SSH hosts on this computer. */
export function addLabCommands(program: Command): void {
  const lab = program.command('lab').description('manage SSH hosts on this computer, to try things out');

  lab
    .command('up')
    .description('start the hosts and add them to the fleet')
    .option('--hosts <n>', 'number of hosts', wholeNumber(1, 9), 3)
    .action(async (given: { hosts: number }, command: Command) => {
      const options = program.opts<GlobalOptions>();
      await withEngineAnew(resolveStateDir(options.state), async (client) => {
        const { length } = (await client.lab.status()).hosts;
        if (length > given.hosts && command.getOptionValueSource('hosts') === 'cli')
          throw new UsageError(`the lab has ${length} hosts, and can only grow. To remove it first: synod lab down`);
        await follow(client, (await client.lab.up({ hosts: given.hosts })).operationId);
        const status = await client.lab.status();
        printResult(options, { ok: true, ...status }, () => describeLab(status));
      });
    });

  lab
    .command('status')
    .description('show the hosts and leftover files')
    .action(async () => {
      const options = program.opts<GlobalOptions>();
      await withEngineAnew(resolveStateDir(options.state), async (client) => {
        const status = await client.lab.status();
        printResult(options, { ok: true, ...status }, () => describeLab(status));
      });
    });

  addConsentOption(lab.command('down'))
    .description('stop the hosts and delete them with all nodes and data')
    .option('--confirm <word>', 'like --yes, but only if this is "lab"')
    .action(async (given: Consent) => {
      const options = program.opts<GlobalOptions>();
      refuseOtherName(given, 'lab');
      await withEngineAnew(resolveStateDir(options.state), async (client) => {
        const before = await client.lab.status();
        if (before.hosts.length === 0 && before.residue.length === 0) {
          printResult(options, { ok: true, residue: [] }, () => 'There is no lab on this computer.');
          return;
        }
        await agree(given, { what: 'This deletes the lab hosts with all nodes and data.', name: 'lab' });
        const operation = await follow(client, (await client.lab.down({ confirm: 'lab' })).operationId);
        const { residue } = await client.lab.status();
        printResult(options, { ok: residue.length === 0, residue }, () => operation.outcome ?? 'The lab was removed.');
        if (residue.length > 0) process.exitCode = 1;
      });
    });
}

function describeLab(status: {
  running: boolean;
  hosts: { name: string; address: string; port: number; running: boolean; home: string }[];
  residue: string[];
}): Lines {
  if (status.hosts.length === 0)
    return ['No lab on this computer.', ...status.residue.map((left) => `leftover: ${left}`)];
  const hosts = table(
    ['host', 'address', 'state'],
    status.hosts.map((host) => [host.name, `${host.address}:${host.port}`, host.running ? 'running' : 'stopped']),
  );
  // Not in the table, because paths are too long.
  const folders = new Set(status.hosts.map((host) => dirname(host.home)));
  return [hosts, ...[...folders].map((folder) => `Home folders: ${folder}`)];
}

/** What runs on this computer: the console, the demo and the lab. */
import { dirname } from 'node:path';
import type { EngineClient } from '../../serve/engine-socket.ts';
import { defineCommand, defineCommandGroup } from '../parsing/command.ts';
import { requireConsent, checkConfirmedName } from '../running/consent.ts';
import { UsageError } from '../printing/errors.ts';
import { printResult } from '../printing/result.ts';
import type { GlobalOptions } from '../starting/global-options.ts';
import { followOperation } from '../running/follow.ts';
import { auditReasonOption, integerParser, repeatedOption, yesOption } from '../parsing/options.ts';
import { formatTable } from '../printing/table.ts';

export const consoleCommands = [
  defineCommand('demo', {
    about: 'start a temporary cluster on this computer, and open the console',
    options: {
      '--nodes <n>': { about: 'number of hosts and nodes', parse: integerParser(1, 9), default: 3 },
      '--headless': "print the console's address instead of opening a window",
      '--once': 'test a failover, a killed node and a network partition, verify every write, then clean up and exit',
      '--json': 'print one JSON object on stdout',
    },
    engine: 'none',
    async run(given) {
      if (given.once && given.nodes < 3)
        throw new UsageError('--once needs at least 3 nodes: with fewer, every failure stops writes');
      await (await import('../demo/run.ts')).runDemoCommand(given);
    },
  }),
  defineCommand('serve', {
    about: 'run the console as a web server, for you or a team, and print its URL',
    options: {
      '--port <port>': {
        about: 'port to listen on; 0 selects a free port',
        parse: integerParser(0, 65535),
        default: 0,
      },
      '--listen <address>': 'IP address to listen on instead of 127.0.0.1; needs TLS unless it is a loopback address',
      '--url <url>': "address that browsers use, such as a proxy's",
      '--tls-cert <file>': 'certificate chain in PEM',
      '--tls-key <file>': 'its private key in PEM',
      '--oidc-issuer <url>': 'OpenID Connect provider for single sign-on',
      '--oidc-client-id <id>': "the console's client ID at the provider",
      '--oidc-client-secret-file <file>': 'file with the client secret',
      '--oidc-role <group=role>': repeatedOption("give a role to the members of a provider's group"),
    },
    engine: 'none',
    run: async (given) => (await import('../window/console.ts')).serveConsoleUntilInterrupted(given),
  }),
  defineCommand('start', {
    about: 'open the console',
    options: { '--browser': 'open the console in a browser window instead of the desktop application' },
    engine: 'none',
    run: async (given) => (await import('../window/console.ts')).openConsole(given, { inBrowser: given.browser }),
  }),
  defineCommandGroup('lab', 'manage the lab, a set of SSH hosts that run on this computer for testing'),
  defineCommand('lab up', {
    about: 'start test hosts on this computer and add them to the hosts that Synod manages',
    options: {
      '--hosts <n>': { about: 'number of hosts', parse: integerParser(1, 9), default: 3 },
      ...auditReasonOption,
    },
    engine: 'anew',
    async run(given, client) {
      const { length } = (await client.lab.status()).hosts;
      if (length > given.hosts && given.flags.includes('--hosts'))
        throw new UsageError(`the lab has ${length} hosts, and can only grow. To remove it first: synod lab down`);
      await followOperation(client, (await client.lab.up({ hosts: given.hosts })).operationId);
      await printLab(given, client);
    },
  }),
  defineCommand('lab status', {
    about:
      'list the test hosts that "lab up" started; if they are gone, list any files and processes that they left behind',
    engine: 'anew',
    run: printLab,
  }),
  defineCommand('lab down', {
    about: 'delete the test hosts on this computer, with all their nodes and data',
    options: {
      ...yesOption,
      '--confirm <word>': 'skip the confirmation prompt; the value must be "lab"',
      ...auditReasonOption,
    },
    engine: 'anew',
    prepare: (given) => checkConfirmedName(given, 'lab'),
    async run(given, client) {
      const before = await client.lab.status();
      if (before.hosts.length === 0 && before.residue.length === 0)
        return printResult(given, { residue: [] }, () => 'There is no lab on this computer.');
      await requireConsent(given, { what: 'This deletes the lab hosts with all nodes and data.' });
      const operation = await followOperation(client, (await client.lab.down({ confirm: 'lab' })).operationId);
      const { residue } = await client.lab.status();
      printResult(given, { ok: residue.length === 0, residue }, () => operation.outcome ?? 'The lab was removed.');
    },
  }),
];

async function printLab(given: GlobalOptions, client: EngineClient): Promise<void> {
  const status = await client.lab.status();
  const { hosts, residue } = status;
  printResult(given, status, () => [
    formatTable(hosts, {
      host: (one) => one.name,
      address: (one) => `${one.address}:${one.port}`,
      state: (one) => (one.running ? 'running' : 'stopped'),
    }) ?? ['No lab on this computer.', residue.map((left) => `leftover: ${left}`)],
    // Not in the table, because paths are too long.
    ...new Set(hosts.map(({ home }) => `Home directories: ${dirname(home)}`)),
  ]);
}

/**
 * Serves all hosts of a lab: `node server-main.ts <root>`. It reads the lab's state, starts an SSH server per host,
 * reports the ports over IPC and in `server.json`, and runs until SIGTERM. It is detached, so that the hosts do not
 * depend on the console, like real ones.
 */
import { readFile } from 'node:fs/promises';
import { LAB_ROOT_VARIABLE } from '../../../../cluster-node/shared/contract/host/host-layout.ts';
import { startEmbeddedHost } from './embedded-host.ts';
import { LAB_HOST_VARIABLE, type LabHost, type LabState, labLayout, readLabState, writeJson } from './lab-state.ts';
import { portCandidates } from './ports.ts';
import { identifyProcess } from './process-identity.ts';
import type { LabListeningReport, LabServerReport } from './server-report.ts';

async function serve(root: string): Promise<LabListeningReport> {
  const state = await readLabState(root);
  const identity = await identifyProcess(process.pid);
  if (state === null || identity === null) throw new Error(`${root} has no lab to serve`);
  const hosts = await Promise.all(state.hosts.map(async (host) => await serveHost(state, host)));
  const report: LabListeningReport = { kind: 'listening', identity, hosts };
  await writeJson(labLayout(root).server, report);
  return report;
}

async function serveHost(state: LabState, host: LabHost): Promise<LabListeningReport['hosts'][number]> {
  const layout = labLayout(state.root);
  const { sshPort } = await startEmbeddedHost({
    address: host.address,
    ports: portCandidates(host.sshPort),
    hostKey: await readFile(layout.hostKey(host.name), 'utf8'),
    user: state.user,
    clientPublicKey: await readFile(`${layout.clientKey}.pub`, 'utf8'),
    place: { home: host.home, environment: environmentOf(state, host) },
  });
  return { name: host.name, address: host.address, sshPort };
}

/** Takes only the program paths from the console's environment. */
function environmentOf(state: LabState, host: LabHost): Record<string, string> {
  return {
    PATH: process.env['PATH'] ?? '/usr/local/bin:/usr/bin:/bin',
    HOME: host.home,
    USER: state.user,
    LOGNAME: state.user,
    SHELL: '/bin/sh',
    LANG: 'C.UTF-8',
    [LAB_ROOT_VARIABLE]: state.root,
    [LAB_HOST_VARIABLE]: host.name,
  };
}

function report(message: LabServerReport): void {
  if (process.send === undefined) return;
  // The process that started the lab may have ended. The lab keeps running.
  process.on('error', () => {});
  process.send(message, () => process.connected && process.disconnect?.());
}

process.on('SIGTERM', () => process.exit(0));
process.on('SIGHUP', () => {});
try {
  report(await serve(process.argv[2] ?? ''));
} catch (error) {
  process.stderr.write(`${(error as Error).stack}\n`);
  process.exitCode = 1;
  report({ kind: 'failed', problem: (error as Error).message });
}

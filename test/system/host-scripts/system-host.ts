/**
 * The system place of a host, in a temporary folder. Root's commands run in a mount namespace of their own, in which
 * the node's user exists.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { onTestFinished } from 'vitest';
import { type HostPaths, hostPaths } from '../../../cluster-node/shared/contract/host/host-layout.ts';
import { sshSession } from '../../../electron/engine/hosts/port/ssh-transport.ts';
import { scriptFromStdin } from '../../../electron/engine/hosts/ssh/basics/shell-command.ts';
import type { ExecOptions } from '../../../electron/engine/hosts/ssh/command-run.ts';
import type { CommandExecutor } from '../../../electron/engine/hosts/ssh/elevation.ts';

export const canMakeHost = process.getuid?.() === 0 && spawnSync('unshare', ['--mount', 'true']).status === 0;
export const nodeId = 'n-aaaaaaaa';
const WITH_USERS = 'mount --bind passwd /etc/passwd && mount --bind group /etc/group && exec /bin/sh -c "$0"';

export async function systemHost() {
  // TMPDIR may be closed to other users.
  const top = mkdtempSync('/tmp/synod-node-user-');
  onTestFinished(() => rmSync(top, { recursive: true }));
  chmodSync(top, 0o755);
  writeFileSync(`${top}/passwd`, 'root:x:0:0::/:/bin/sh\nsynod:x:64123:64123::/:/usr/sbin/nologin\n');
  writeFileSync(`${top}/group`, 'root:x:0:\nsynod:x:64123:\n');
  const stateDir = `${top}/lib/synod/${nodeId}`;
  const [dataDir, birth, config] = [`${stateDir}/data`, `${stateDir}/born.json`, `${top}/config.json`];
  const paths = { ...hostPaths('system').node(nodeId), stateDir, dataDir, birth, config };
  const place: HostPaths = { ...hostPaths('system'), node: () => paths };
  const fence = { path: `${top}/lock`, token: 'o-1', mayVanish: true };
  const session = sshSession(rootIn(top));
  const variables = `state=${stateDir} data=${dataDir} outside=${top}/outside`;
  /** Runs shell lines as root in `top`, with $state, $data and $outside. */
  const shell = async (lines: string) =>
    (await rootIn(top).exec(scriptFromStdin, { stdin: `set -e; umask 022; ${variables}\n${lines}\n` })).stdout;
  /** Runs `lines` just before the next call of `program`, that is, after any check that a script has made. */
  const justBefore = (program: string, lines: string) => {
    const first = `if mkdir ${top}/marks/${program} 2>/dev/null; then ${variables}; ${lines}; fi`;
    writeFileSync(`${top}/bin/${program}`, `#!/bin/sh\nPATH=\${PATH#*:}\n${first}\nexec ${program} "$@"\n`);
    chmodSync(`${top}/bin/${program}`, 0o755);
  };
  await shell(`mkdir -p bin disk $data/log $outside/log $outside/generation-1; mkdir -m 777 marks
ln -s /bin/true bin/systemctl
echo votes > $data/log/1; echo first > $data/superblock; echo seed > seed
for name in file lock superblock log/1 generation-1/file; do echo precious > $outside/$name; done
chown -R synod:synod $state; chmod -R go= $state`);
  /** Any change of content, owner or mode also changes a file's ctime. */
  const outside = () => shell(`find $outside -printf '%p %u %m %s %C@\\n' | sort`);
  return { top, place, paths, dataDir, fence, session, shell, justBefore, outside };
}

export type SystemHost = Awaited<ReturnType<typeof systemHost>>;

function rootIn(top: string): CommandExecutor {
  return {
    label: 'host',
    exec: async (command, options?: ExecOptions) => {
      const { stdin = '', expectedExitCodes = [0] } = options ?? {};
      const env = { PATH: `${top}/bin:/usr/sbin:/usr/bin:/sbin:/bin` };
      const child = spawn('unshare', ['--mount', '/bin/sh', '-c', WITH_USERS, command], { cwd: top, env });
      // A script that fails does not read the rest.
      child.stdin.on('error', () => undefined);
      (stdin instanceof Readable ? stdin : Readable.from([stdin])).pipe(child.stdin);
      const [stdout, stderr] = await Promise.all([text(child.stdout), text(child.stderr), once(child, 'exit')]);
      const exitCode = child.exitCode ?? -1;
      if (!expectedExitCodes.includes(exitCode)) throw new Error(`exit code ${exitCode}: ${stderr}`);
      return { exitCode, stdout, stderr };
    },
  };
}

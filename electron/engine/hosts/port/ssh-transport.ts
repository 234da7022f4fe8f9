/** Carries the port's calls over the hosts' SSH connections. */
import { open } from 'node:fs/promises';
import { deflateSync } from 'node:zlib';
import type { HostRegistry } from '../registry/hosts.ts';
import type { HostPrivileges } from '../registry/privileges.ts';
import { runRemoteScript } from '../ssh/run-script.ts';
import type { CommandExecutor } from '../ssh/elevation.ts';
import { uploadOverSsh } from '../ssh/upload.ts';
import { nodeUserExecutor } from './as-node-user.ts';
import type { HostSession, HostTransport } from './transport.ts';

export function sshTransport(
  hosts: Pick<HostRegistry, 'connection'>,
  privileges: Pick<HostPrivileges, 'root'>,
): HostTransport {
  return {
    open: async ({ hostId, asRoot }, signal) =>
      sshSession(await (asRoot ? privileges.root(hostId, signal) : hosts.connection(hostId, signal))),
  };
}

export function sshSession(executor: CommandExecutor): HostSession {
  return {
    run: async (script, input, options) => {
      const shell = await script.shell(input);
      return script.read(await runRemoteScript(executor, { ...script, shell }, options), input);
    },
    upload: async ({ compress, asNode, ...file }, signal) =>
      uploadOverSsh(asNode ? nodeUserExecutor(executor) : executor, {
        ...file,
        alsoAt: file.localPath,
        compress: compress === 'always' || (await isCompressible(file.localPath)),
        signal,
      }),
  };
}

const SAMPLES = 8;
const SAMPLE_BYTES = 32 * 1024;

/**
 * Samples the file, because its values may already be encrypted or compressed. Compressing them again would waste time
 * while the cluster may be down.
 */
async function isCompressible(path: string): Promise<boolean> {
  const file = await open(path);
  try {
    const { size } = await file.stat();
    const sample = Buffer.alloc(SAMPLES * SAMPLE_BYTES);
    for (let at = 0; at < SAMPLES; at++)
      await file.read(sample, at * SAMPLE_BYTES, SAMPLE_BYTES, Math.floor((size * at) / SAMPLES));
    return deflateSync(sample, { level: 1 }).length < 0.8 * sample.length;
  } finally {
    await file.close();
  }
}

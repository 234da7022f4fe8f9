/** Runs the host's nft. Everything here throws CallFailedError. */
import { execFile } from 'node:child_process';
import * as z from 'zod';
import { formatDuration } from '../../../shared/contract/common/wording.ts';
import { failCall } from '../../supervisor/socket-call.ts';

export const NFT_TIMEOUT_MS = 5000;
const STDERR_CHARACTERS = 400;
const INSTEAD = 'or choose a fault that acts inside the node';

const countersSchema = z.object({
  nftables: z.array(z.object({ counter: z.object({ table: z.string(), packets: z.number() }).optional() })),
});

/** The kernel takes all of the text, or nothing. */
export async function loadRules(text: string): Promise<void> {
  await runNft([text]);
}

/** Adding it first makes this succeed if another agent was faster. */
export async function deleteTable(name: string): Promise<void> {
  await runNft([`add table inet ${name}; delete table inet ${name}`]);
}

/** The packets counted, by the name of the table. */
export async function countedPackets(): Promise<Map<string, number>> {
  const { nftables } = countersSchema.parse(JSON.parse(await runNft(['-j', 'list', 'counters', 'inet'])));
  return new Map(nftables.flatMap(({ counter }) => (counter ? [[counter.table, counter.packets] as const] : [])));
}

function runNft(words: readonly string[]): Promise<string> {
  const command = `'nft ${words.join(' ').replace(/\n.*/s, ' …')}'`;
  const env = { LC_ALL: 'C', PATH: `${process.env['PATH'] ?? '/usr/bin'}:/usr/sbin:/sbin` };
  const options = { timeout: NFT_TIMEOUT_MS, killSignal: 'SIGKILL', maxBuffer: 16 << 20, env } as const;
  return new Promise((resolve, reject) => {
    execFile('nft', words, options, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      if (error.killed)
        return reject(failCall('timeout', `${command} did not finish within ${formatDuration(NFT_TIMEOUT_MS)}`));
      if (error.code === 'ENOENT')
        return reject(
          failCall('failed', 'this host has no nft', `install the nftables package on the host, ${INSTEAD}`),
        );
      const message = `${command} failed: ${stderr.trim().slice(0, STDERR_CHARACTERS)}`;
      reject(failCall('failed', message, `check that 'nft list tables' works for root on the host, ${INSTEAD}`));
    });
  });
}

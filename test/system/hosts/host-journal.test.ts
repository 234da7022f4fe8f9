/** Entries of a real journal that are longer than 4096 bytes, or have a field twice. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { SshPool } from '../../../electron/engine/hosts/ssh/pool.ts';
import { pageOfHostJournal } from '../../../electron/engine/monitoring/journal/source.ts';
import { type Lab, startLab } from '../../lab/lab.ts';
import { labObstacle } from '../../lab/obstacle.ts';

const obstacle = labObstacle();

describe.skipIf(obstacle !== null)(`reading a host's journal (skipped: ${obstacle})`, { timeout: 60_000 }, () => {
  let lab: Lab;
  const pool = new SshPool({ knownHostsPaths: [] });
  beforeAll(async () => {
    lab = await startLab({ hosts: 1 });
  }, 15 * 60_000);
  afterAll(async () => {
    pool.close();
    await lab.down();
  });

  const write = async (fields: string, times = 1): Promise<void> =>
    void (await lab
      .host(1)
      .root(
        `entry=$(cat); for _ in $(seq ${times}); do printf '%s\\n' "$entry" | logger --journald; done; journalctl --sync`,
        { input: fields },
      ));
  const page = async (lines: number) => {
    const { address, sshPort: port, keyPath } = lab.host(1);
    const auth = [{ kind: 'key', path: keyPath }] as const;
    const connection = await pool.connection({ address, port, user: 'root', auth, knownHostsPath: lab.knownHostsPath });
    return (await pageOfHostJournal(connection, { from: { kind: 'end' }, take: 'before', lines })).entries;
  };

  it('returns long entries and entries with repeated fields in full', async () => {
    const long = 'long '.repeat(2000).trim();
    await write(`MESSAGE=${long}\nPRIORITY=4\nSYSLOG_IDENTIFIER=first`);
    await write('MESSAGE=twice\nPRIORITY=4\nPRIORITY=4\nSYSLOG_IDENTIFIER=one\nSYSLOG_IDENTIFIER=two');
    const entries = await page(50);
    expect(entries.find(({ identifier }) => identifier === 'first')).toMatchObject({ line: long, level: 40 });
    const twice = entries.find(({ line }) => line === 'twice');
    expect(twice?.level).toBe(40);
    expect(twice?.identifier?.split(' ').sort()).toEqual(['one', 'two']);
  });

  it('replaces very long lines with a placeholder if a page of results has too many of them', async () => {
    await write(`MESSAGE=${'long '.repeat(9000)}`, 400);
    const entries = await page(400);
    expect(entries).toHaveLength(400);
    expect(entries.map(({ line }) => line)).toContain('(a line too long to be shown)');
  });
});

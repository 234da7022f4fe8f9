import { PassThrough } from 'node:stream';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { SshError } from '../../../hosts/ssh/basics/ssh-error.ts';
import type { HostConnection } from '../../../hosts/ssh/connection.ts';
import type { ChannelExit, HostChannel } from '../../../hosts/ssh/host-channel.ts';
import { checkLinks, type LinkCheckHost } from './links.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

const cutOff = new SshError({ kind: 'connectionLost', problem: 'the line is cut', host: 'alpha', nextStep: 'Wait.' });

/** A host whose listener prints nothing until its channel is closed, and whose caller prints nothing. */
function silentHost(at: number, exit: ChannelExit): { host: LinkCheckHost; end: () => void } {
  const stdout = new PassThrough();
  const exited = Promise.withResolvers<ChannelExit>();
  const end = () => {
    stdout.end();
    exited.resolve(exit);
  };
  const streams = { stdin: new PassThrough(), stdout, stderr: new PassThrough() };
  const channel: HostChannel = { ...streams, exited: exited.promise, close: end };
  const connection: Pick<HostConnection, 'channel' | 'exec'> = {
    channel: async () => channel,
    exec: async () => ({ exitCode: 0, stdout: '', stderr: '' }),
  };
  const place = { hostId: `h-0000000${at}`, ports: [portAt(`10.0.0.${at}`)], machineId: `m${at}` };
  return { host: { ...place, connection: connection as HostConnection }, end };
}

function portAt(address: string): LinkCheckHost['ports'][number] {
  return { port: 2380, address, own: { state: 'usable', resolved: address } };
}

it('the connectivity check between hosts says why its test listener did not start: a timeout, a lost connection or an early exit', async () => {
  const late = silentHost(1, { exitCode: null, signal: null, error: cutOff });
  const lost = silentHost(2, { exitCode: null, signal: null, error: cutOff });
  const ended = silentHost(3, { exitCode: 1, signal: null, error: null });
  const links = checkLinks([late.host, lost.host, ended.host], new AbortController().signal);
  lost.end();
  ended.end();
  await vi.advanceTimersByTimeAsync(10_000);
  const found = Object.fromEntries((await links).map((link) => [link.toHostId, link.found]));
  expect(found).toEqual({
    'h-00000001': 'its listener was not ready within 10 s',
    'h-00000002': 'its listener was disconnected: the line is cut',
    'h-00000003': 'its listener exited immediately (exit code 1)',
  });
});

it('the connectivity check between hosts listens and connects only once for all SSH logins on the same machine', async () => {
  const done: string[] = [];
  const login = (name: string, machine: number): LinkCheckHost => {
    const stdout = new PassThrough();
    stdout.write('ready\n');
    const exited = Promise.resolve({ exitCode: 0, signal: null, error: null });
    const streams = { stdin: new PassThrough(), stdout, stderr: new PassThrough() };
    const connection: Pick<HostConnection, 'channel' | 'exec'> = {
      channel: async () => {
        done.push(`${name} listens`);
        return { ...streams, exited, close: () => {} };
      },
      exec: async () => {
        done.push(`${name} calls`);
        const stdout = [1, 2].map((at) => `call 10.0.0.${at}:2380 open 100\n`).join('');
        return { exitCode: 0, stdout, stderr: '' };
      },
    };
    const place = { hostId: name, ports: [portAt(`10.0.0.${machine}`)], machineId: `m${machine}` };
    return { ...place, connection: connection as HostConnection };
  };
  const hosts = [login('a', 1), login('b', 1), login('c', 2)];
  const links = await checkLinks(hosts, new AbortController().signal);
  expect(links.map(({ fromHostId, toHostId, verdict }) => `${fromHostId}${toHostId} ${verdict}`)).toEqual(
    ['ab', 'ac', 'ba', 'bc', 'ca', 'cb'].map((pair) => `${pair} pass`),
  );
  expect(done.toSorted()).toEqual(['a calls', 'a listens', 'c calls', 'c listens']);
});

import { expect, test } from 'vitest';
import { PutRequest } from '../shared/contract/etcd/rpc.ts';
import { type KvCommand, decodeCommand, encodeCommand } from './command.ts';

function command(numbers: { boot?: number; sequence?: number; acknowledgedBelow?: number }): KvCommand {
  const { boot = 1, sequence = 1, acknowledgedBelow = 0 } = numbers;
  const operation = { kind: 'put', request: PutRequest.create() } as const;
  return { request: { origin: 3, boot, sequence }, acknowledgedBelow, operation };
}

test('the largest numbers that identify a client request in a log entry survive encoding and decoding', () => {
  const largest = command({ boot: 2 ** 48 - 1, sequence: 2 ** 32, acknowledgedBelow: 255 });
  expect(decodeCommand(encodeCommand(largest, largest.operation))).toMatchObject(largest);
});

test('encoding a log entry refuses a request identifier that is out of range', () => {
  for (const wrong of [{ boot: 2 ** 48 }, { sequence: -1 }, { acknowledgedBelow: Number.NaN }])
    expect(() => encodeCommand(command(wrong), command(wrong).operation), JSON.stringify(wrong)).toThrow(RangeError);
});

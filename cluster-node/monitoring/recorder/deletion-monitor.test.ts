import { expect, test } from 'vitest';
import { revisionStampOf } from '../../server/api/services/inspection/stamps.ts';
import * as pb from '../../shared/contract/etcd/rpc.ts';
import { encodeAuthor } from '../../shared/contract/clients/stamp.ts';
import { encodeCommand, type KvOperation } from '../../kv/command.ts';
import { KeyValueMachine } from '../../kv/machine.ts';
import { MassDeletionMonitor } from './deletion-monitor.ts';

function storeOf(folders: Record<string, number>) {
  const machine = new KeyValueMachine();
  const watch = new MassDeletionMonitor((revision) => revisionStampOf({ machine }, revision));
  let nowMs = 1000;
  const run = (operation: KvOperation, certificate: string) => {
    const sequence = machine.appliedUpTo + 1;
    const stamp = { atUnixMs: nowMs, author: encodeAuthor({ address: 'a', certificate, user: null, why: 'secret/x' }) };
    const envelope = { request: { origin: 1, boot: 1, sequence }, acknowledgedBelow: sequence, stamp };
    machine.apply(sequence, encodeCommand(envelope, operation));
  };
  const put = (key: string) => run({ kind: 'put', request: pb.PutRequest.create({ key: Buffer.from(key) }) }, 'app');
  const remove = (key: string, { end = '', by = 'script' } = {}) =>
    run({ kind: 'deleteRange', request: { key: Buffer.from(key), rangeEnd: Buffer.from(end), prevKv: false } }, by);
  const pass = (seconds: number) =>
    Array.from({ length: seconds }, () => watch.observe(machine, (nowMs += 1000))?.deletion ?? []).flat();
  for (const [folder, keys] of Object.entries(folders)) for (let at = 0; at < keys; at++) put(`${folder}${at}`);
  pass(1);
  return { put, remove, pass };
}

test('a mass deletion of a key range is reported once, with its key prefix and its author', () => {
  const { put, remove, pass } = storeOf({ 'config/db/': 20, 'config/web/': 20, 'other/': 260 });
  remove('other/1', { by: 'app' });
  remove('config/', { end: 'config0' });
  put('new');
  const stamp = { atUnixMs: 2000, author: { kind: 'client', address: 'a', certificate: 'script', user: null } };
  expect(pass(10)).toEqual([
    { keys: 40, isAtLeast: false, prefix: 'config/', fromRevision: 303, toRevision: 303, stamp },
  ]);
});

test('a mass deletion made key by key is reported as one event, without the reason that a console user gave', () => {
  const { remove, pass } = storeOf({ 'a/': 2000 });
  for (let second = 0; second < 15; second++) {
    for (let at = 0; at < 10; at++) remove(`a/${10 * second + at}`, { by: 'synod:console' });
    expect(pass(1)).toEqual([]);
  }
  expect(pass(5)).toMatchObject([
    { keys: 150, fromRevision: 2002, toRevision: 2151, stamp: { author: { why: null } } },
  ]);
});

test('neither a few deleted keys nor short-lived lock keys are reported as a mass deletion', () => {
  const { put, remove, pass } = storeOf({ 'a/': 1000, 'b/': 99 });
  for (let at = 0; at < 500; at++) {
    put('lock');
    remove('lock');
  }
  remove('b/', { end: 'b0' });
  expect(pass(10)).toEqual([]);
});

test('a huge deletion is reported with a lower bound on the number of keys, without reading all of them', () => {
  const { remove, pass } = storeOf({ 'a/': 30_000 });
  remove('a/', { end: 'a0' });
  expect(pass(5)).toMatchObject([{ keys: 30_000, isAtLeast: true, stamp: { author: { certificate: 'script' } } }]);
});

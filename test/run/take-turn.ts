/** Before a test file is loaded: waits for its turn (turns.ts), which lasts until the worker ends. Then its cost is measured. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { expect, inject } from 'vitest';
import { meterFile } from './costs/meter.ts';
import { ProcessTree } from './costs/process-tree.ts';
import { needsTurn } from './turns.ts';

if (needsTurn(expect.getState().testPath ?? '')) {
  const turn = connect(inject('turnsPort'), '127.0.0.1');
  await once(turn, 'data');
  turn.unref();
}

const tree = new ProcessTree(process.pid);
setInterval(() => tree.cpuSeconds(), 1000).unref();
meterFile(() => tree.cpuSeconds());

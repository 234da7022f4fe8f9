/** Before a test file is loaded: acquires a core (core-semaphore.ts), and holds it until the worker ends. */
import { once } from 'node:events';
import { connect } from 'node:net';
import { inject, TestRunner } from 'vitest';
import { COMMITTED_COSTS, readCosts } from './costs/table.ts';
import { needsCore } from './core-semaphore.ts';

if (needsCore(readCosts(COMMITTED_COSTS).get(TestRunner.getCurrentSuite().file.name))) {
  const semaphore = connect(inject('coreSemaphorePort'), '127.0.0.1');
  await once(semaphore, 'data');
  semaphore.unref();
}

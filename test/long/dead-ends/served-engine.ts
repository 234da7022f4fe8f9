/** An engine that commands join, and that is meant to be killed. Arguments: state folder, resources as JSON. */
import { flushCompileCache } from 'node:module';
import type { EngineResources } from '../../../electron/engine/engine.ts';
import { openEngineSocket } from '../../../electron/serve/socket-server.ts';
import { startEngine } from '../../fixtures/engine/engine-under-test.ts';
import { slowTimeouts } from '../../fixtures/light.ts';

const [stateDir = '', resources = ''] = process.argv.slice(2);
const { engine } = await startEngine(stateDir, JSON.parse(resources) as EngineResources, slowTimeouts);
await openEngineSocket(engine, stateDir);
// A process that is killed would not save it.
flushCompileCache();
process.on('disconnect', () => process.exit());
process.send?.('ready', (error) => error && process.exit());

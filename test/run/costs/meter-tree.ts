/** Before a test file that starts nodes or servers: measures them with its worker. */
import { meterFile } from './meter.ts';
import { ProcessTree } from './process-tree.ts';

const tree = new ProcessTree(process.pid);
setInterval(() => tree.cpuSeconds(), 1000).unref();
meterFile(() => tree.cpuSeconds());

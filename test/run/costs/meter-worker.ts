/** Before a test file that starts no process. */
import { meterFile } from './meter.ts';

meterFile(() => {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
});

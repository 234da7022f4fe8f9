/** Before a test file that starts processes: they will be ended with its worker, however the file ends. */
import { ownProcessesFromNow } from './process-marks.ts';

ownProcessesFromNow();

/** The simulator as it is shipped. The engine starts it with a drill on standard input; it prints the prediction. */
import { json } from 'node:stream/consumers';
import { simulatorRequestSchema } from '../engine/drills/simulator.ts';
import { simulateDrill } from './simulate-drill.ts';

process.stdout.write(JSON.stringify(simulateDrill(simulatorRequestSchema.parse(await json(process.stdin)))));

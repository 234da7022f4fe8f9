/** The simulator as it is shipped. The engine starts it with a list of requests on standard input; it prints the predictions. */
import { json } from 'node:stream/consumers';
import { simulatorRequestSchema } from '../engine/drills/library/simulator.ts';
import { simulateDrill } from './simulate-drill.ts';

const requests = simulatorRequestSchema.array().parse(await json(process.stdin));
process.stdout.write(JSON.stringify(requests.map((request) => simulateDrill(request))));

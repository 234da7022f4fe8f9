/** The simulator as it is shipped. The engine starts it with one request or a list on standard input; it prints the predictions. */
import { json } from 'node:stream/consumers';
import { simulatorRequestSchema } from '../engine/drills/library/simulator.ts';
import { simulateDrill } from './simulate-drill.ts';

const given = await json(process.stdin);
const answer = (request: unknown) => simulateDrill(simulatorRequestSchema.parse(request));
process.stdout.write(JSON.stringify(Array.isArray(given) ? given.map(answer) : answer(given)));

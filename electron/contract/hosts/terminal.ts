/** A shell on a host, shown in the console. */
import { eventIterator } from '@orpc/contract';
import * as z from 'zod';
import { call, ownData } from '../model/call.ts';
import { failureSchema, hostIdSchema } from '../model/model.ts';

const size = { columns: z.number().int().min(2).max(1000), rows: z.number().int().min(1).max(1000) };
const ofTerminal = z.object({ terminalId: z.string().regex(/^t-[a-z0-9]{8}$/) });

const requestSchema = z.object({ hostId: hostIdSchema, ...size });
export type TerminalRequest = z.infer<typeof requestSchema>;

const eventSchema = z.discriminatedUnion('kind', [
  z.object({ kind: z.literal('opened'), ...ofTerminal.shape, login: z.string() }),
  z.object({ kind: z.literal('output'), text: z.string() }),
  /** The last event. `failure` null: the shell exited normally. */
  z.object({ kind: z.literal('ended'), exitCode: z.number().int().nullable(), failure: failureSchema.nullable() }),
]);
export type TerminalEvent = z.infer<typeof eventSchema>;

const inputSchema = ofTerminal.extend({
  text: z
    .string()
    .min(1)
    .max(1 << 20),
});
export type TerminalInput = z.infer<typeof inputSchema>;
const resizeSchema = ofTerminal.extend(size);
export type TerminalResize = z.infer<typeof resizeSchema>;
const acknowledgementSchema = ofTerminal.extend({ characters: z.number().int().min(1) });
export type TerminalAck = z.infer<typeof acknowledgementSchema>;

export const terminalCalls = {
  /** Runs the login's shell while the client reads its output. The last event is `ended`. */
  open: call({ role: 'admin', ...ownData })
    .input(requestSchema)
    .output(eventIterator(eventSchema)),
  write: call({ role: 'admin', ...ownData })
    .input(inputSchema)
    .output(z.void()),
  resize: call({ role: 'admin', ...ownData })
    .input(resizeSchema)
    .output(z.void()),
  /** Confirms how much output was shown. Without it the engine stops sending. */
  acknowledge: call({ role: 'admin', ...ownData })
    .input(acknowledgementSchema)
    .output(z.void()),
} as const;

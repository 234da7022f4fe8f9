/**
 * What the engine and the agent on a host say to each other over one SSH channel: line-delimited JSON, one object a line, at
 * most 1 MiB. The engine sends requests; the agent sends replies (matched by `id`) and pushes.
 */
import * as z from 'zod';
import { replacementSchema } from '../clients/standby.ts';
import { hostAddressSchema } from '../cluster/node-config.ts';
import { activeFaultSchema, faultLeaseSchema } from '../faults/fault.ts';
import { packetMatchSchema } from '../faults/fault-traffic.ts';
import { adminCalls, callErrorSchema, nodeEventSchema } from './admin.ts';
import { logPageRequestSchema, logPageSchema } from './log-page.ts';
import {
  flightRecordPageSchema,
  flightRecordRequestSchema,
  flightRecordSummarySchema,
  neighbourProcessSchema,
  recordedPeriodSchema,
} from './recording.ts';
import { agentSampleSchema, serviceStateSchema } from './sample.ts';

export const AGENT_PROTOCOL_VERSION = 1;
export const MAX_AGENT_LINE_BYTES = 1 << 20;

const nodeId = z.string().regex(/^n-[a-z0-9]{8}$/);
const ofNode = z.object({ nodeId });
const ofStart = ofNode.extend({ replacement: replacementSchema.optional() });

interface AdminCallSchemas<Params, Result> {
  readonly params: Params;
  readonly result: Result;
}

/** The agent passes the call on to a node. The call's parameters are next to `nodeId`. */
function passedOn<Shape extends z.ZodRawShape, Result>({
  params,
  result,
}: AdminCallSchemas<z.ZodObject<Shape>, Result>) {
  return { params: params.extend({ nodeId }), result, field: null };
}

/** Like `passedOn`, but the call's parameters are in a separate field. */
function passedOnAs<Field extends string, Params extends z.ZodType, Result>(
  field: Field,
  { params, result }: AdminCallSchemas<Params, Result>,
) {
  const shape = { nodeId, [field]: params } as { nodeId: typeof nodeId } & Record<Field, Params>;
  return { params: z.object(shape), result, field };
}

/** The admin calls of a node (contract/calls/admin.ts) that the agent passes on. */
export const forwardedAdminCalls = {
  glance: passedOn(adminCalls.glance),
  transferLeadership: passedOn(adminCalls.transferLeadership),
  holdLeader: passedOn(adminCalls.holdLeader),
  configuration: passedOn(adminCalls.configuration),
  reconfigure: passedOn(adminCalls.reconfigure),
  unwatchPorts: passedOn(adminCalls.unwatchPorts),
  testAlerts: passedOn(adminCalls.testAlerts),
  testBackup: passedOn(adminCalls.testBackup),
  copyBackup: passedOn(adminCalls.copyBackup),
  measureRequests: passedOn(adminCalls.measureRequests),
  promoteStandby: passedOn(adminCalls.promoteStandby),
  takeTurn: passedOn(adminCalls.takeTurn),
  releaseTurn: passedOn(adminCalls.releaseTurn),
  acceptDrives: passedOn(adminCalls.acceptDrives),
  heldSlots: passedOnAs('window', adminCalls.heldSlots),
  heldValue: passedOn(adminCalls.heldValue),
  traffic: passedOn(adminCalls.traffic),
  clientNeeds: passedOn(adminCalls.clientNeeds),
  limitClient: passedOn(adminCalls.limitClient),
  prefixSizes: passedOn(adminCalls.prefixSizes),
} as const;
export type ForwardedAdminCall = keyof typeof forwardedAdminCalls;

/** Every call to the agent with the schema of its parameters and of its result. `nodeId` must name a node on this host. */
export const agentCalls = {
  /** The host's clock, to compare it with another. */
  clock: { params: z.object({}), result: z.object({ unixMs: z.number() }) },
  /** The programs that use most CPU, memory and disk. It measures for a second. */
  busiest: { params: z.object({}), result: z.object({ programs: z.array(neighbourProcessSchema) }) },
  /** The nodes that have a folder here, and the state of their service. */
  nodes: { params: z.object({}), result: z.object({ nodes: z.array(serviceStateSchema) }) },
  /** Starts the supervisor if needed and waits until the node answers its admin socket, or says why not. */
  start: { params: ofStart, result: serviceStateSchema },
  /** Stops the node and its supervisor; done when both are gone. */
  stop: { params: ofNode, result: serviceStateSchema },
  restart: { params: ofStart, result: serviceStateSchema },
  /** SIGKILL to the node's process; the service manager starts it again. */
  kill: { params: ofNode, result: z.object({ killedPid: z.number().int() }) },
  /** Last lines of the node's log, oldest first. */
  logTail: {
    params: z.object({ nodeId, lines: z.number().int().min(1).max(2000) }),
    result: z.object({ lines: z.array(z.string()) }),
  },
  /** A page of the node's log, to follow it or to go back in it. */
  logPage: { params: z.object({ nodeId, ...logPageRequestSchema.shape }), result: logPageSchema },
  /**
   * A page of the node's flight record. The last page also has the first sample and the first start after the requested
   * range.
   */
  recording: { params: flightRecordRequestSchema.extend({ nodeId }), result: flightRecordPageSchema },
  /** Which parts of the node's flight record may hold an incident. */
  recordSurvey: { params: recordedPeriodSchema.extend({ nodeId }), result: flightRecordSummarySchema },
  /** Injects a fault into the node, or into its host if the node cannot apply it. Responds once it is in effect. */
  injectFault: {
    params: z.object({ nodeId, lease: faultLeaseSchema, aim: packetMatchSchema.optional() }),
    result: activeFaultSchema,
  },
  /** The addresses from which this host connects to another one. No packet is sent to it. */
  sourceAddresses: {
    params: z.object({ towards: hostAddressSchema }),
    result: z.object({ sources: z.array(hostAddressSchema) }),
  },
  /** Heals one fault; healing an unknown fault is not an error. */
  healFault: { params: z.object({ nodeId, faultId: z.string() }), result: z.object({ healed: z.boolean() }) },
  /** `isComplete` false: the node cannot answer, so these are only the faults that its host holds. */
  listFaults: {
    params: ofNode,
    result: z.object({ faults: z.array(activeFaultSchema), isComplete: z.boolean() }),
  },
  ...forwardedAdminCalls,
} as const;

export type AgentCalls = typeof agentCalls;
export type AgentCall = keyof AgentCalls;
export type AgentParams<C extends AgentCall> = z.infer<AgentCalls[C]['params']>;
export type AgentResult<C extends AgentCall> = z.infer<AgentCalls[C]['result']>;

export const agentRequestSchema = z.object({ id: z.number().int(), call: z.string(), params: z.unknown() });

export const agentMessageSchema = z.discriminatedUnion('kind', [
  /** First line of every agent. */
  z.object({
    kind: z.literal('hello'),
    protocolVersion: z.number().int(),
    version: z.string(),
    hostname: z.string(),
    pid: z.number().int(),
  }),
  z.discriminatedUnion('ok', [
    z.object({ kind: z.literal('reply'), id: z.number().int(), ok: z.literal(true), result: z.unknown() }),
    z.object({ kind: z.literal('reply'), id: z.number().int(), ok: z.literal(false), error: callErrorSchema }),
  ]),
  z.object({
    kind: z.literal('sample'),
    sample: agentSampleSchema,
    /** The agent has extended a timeout since the last sample, so its responses may be late. */
    waitsForSlowWork: z.boolean().optional(),
  }),
  z.object({ kind: z.literal('nodeEvents'), nodeId: z.string(), boot: z.number(), events: z.array(nodeEventSchema) }),
]);
export type AgentMessage = z.infer<typeof agentMessageSchema>;

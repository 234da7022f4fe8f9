/** How packet faults and client faults select the traffic that they affect. */
import * as z from 'zod';
import { faultLayers } from './fault-description.ts';
import { hostAddressSchema } from '../cluster/node-config.ts';

/** An IP address, or a network such as 10.0.0.0/24. */
export const ipOrCidrSchema = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]);

export function isIpOrCidr(text: string): boolean {
  return ipOrCidrSchema.safeParse(text).success;
}

/** Networks and names of hosts, as a person wrote them. Empty: all clients. */
export const faultClientsSchema = z
  .array(z.union([ipOrCidrSchema, z.string().regex(/^[A-Za-z0-9][\w.-]{0,62}$/)]))
  .max(64);
export const faultLayerSchema = z.enum(faultLayers);

/** The fields of a fault of clients. */
export const clientFaultFields = {
  clients: faultClientsSchema,
  /** Where those clients connect from. The agent resolves the names among these. */
  networks: z
    .array(z.union([ipOrCidrSchema, hostAddressSchema]))
    .min(1)
    .max(1000),
  actsIn: faultLayerSchema,
};

export const ALL_NETWORKS = ['0.0.0.0/0', '::/0'];

const port = z.number().int().min(1).max(65535);

/** What a host must know to match a fault's packets, besides its node's configuration. */
export const packetMatchSchema = z.object({
  sshPort: port,
  /** The senders of the links that end at this node. `sources`: the addresses from which they connect. */
  senders: z.array(z.object({ address: hostAddressSchema, peerPort: port, sources: z.array(hostAddressSchema) })),
});
export type PacketMatch = z.infer<typeof packetMatchSchema>;

/** The CAs with which a node verifies an alert receiver or a backup destination. */
import * as z from 'zod';

/** PEM text. The limit allows for PEM being larger than the largest DER certificate file. */
export const caBundleSchema = z.string().max(400_000);

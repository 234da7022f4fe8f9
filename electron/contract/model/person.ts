/** Who uses a console, and how much they may do. */
import * as z from 'zod';

/** From the least to the most: each role may do all that those before it may. */
export const ROLES = ['viewer', 'operator', 'admin'] as const;
export const roleSchema = z.enum(ROLES);
export type Role = z.infer<typeof roleSchema>;

export const personSchema = z.object({ name: z.string(), role: roleSchema }).readonly();
export type Person = z.infer<typeof personSchema>;

/** Whether `role` may do what `needed` may. */
export const hasRole = (role: Role, needed: Role): boolean => ROLES.indexOf(role) >= ROLES.indexOf(needed);

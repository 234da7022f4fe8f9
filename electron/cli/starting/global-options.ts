/** The options that every command has. */
export interface GlobalOptions {
  readonly state?: string;
  readonly json?: boolean;
  readonly verbose?: boolean;
  readonly sudoPasswordStdin?: boolean;
}

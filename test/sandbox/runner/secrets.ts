// What GitHub's runner does with a job's secrets (actions/runner 2.336.0: Worker.cs, JobExtension.cs).

const listMasks = (secrets: readonly string[]): readonly string[] =>
  secrets.flatMap((secret) => [secret, ...secret.split(/[\r\n]/)].map((line) => line.trim())).filter(Boolean);

/** Masks each secret, and each of its lines. */
export const maskSecretLines = (text: string, secrets: readonly string[]): string =>
  listMasks(secrets).reduce((masked, mask) => masked.replaceAll(mask, '***'), text);

/** A job output that contains a secret is skipped, so later jobs read it as empty. */
export const dropOutputsWithSecrets = (
  outputs: Readonly<Record<string, string>>,
  secrets: readonly string[],
): Readonly<Record<string, string>> =>
  Object.fromEntries(Object.entries(outputs).filter(([, value]) => maskSecretLines(value, secrets) === value));

/** Many teams keep their registry's host or account in a secret, so every played workflow has these. */
export const REGISTRY_SECRETS: readonly string[] = ['registry.example', 'ghcr.io'];

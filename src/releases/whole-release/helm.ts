// Runs the user's Helm, and reads and recovers its revisions.
export { createHelmClient, type HelmClient } from './helm/client.ts';
export { parseHelmCommand } from './helm/command.ts';
export { type HelmRevision, isRevisionPending } from './helm/history.ts';
export { fetchHelmInputs, toYamlSafeJson } from './helm/inputs.ts';
export { type HelmContext, parseHelmJsonOutput, runHelm } from './helm/program.ts';
export { isOwnRevision, type RevisionRecovery, recoverPendingRevision } from './helm/recover.ts';
export { type HelmRelease, parseHelmRelease } from './helm/release.ts';

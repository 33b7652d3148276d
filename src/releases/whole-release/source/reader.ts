import type { Tools } from '../../../base/ports/whole-release.ts';
import type { SecretMasker } from '../../../config/secrets/masker.ts';

/** The dependencies for reading a Helm chart or manifests. */
export interface SourceReader {
  readonly tools: Tools;
  readonly secrets: SecretMasker;
  /** Writes a tool's error to the job's log only, never to a report. */
  readonly logToolError: (tool: string, error: string) => void;
}

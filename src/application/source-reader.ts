import type { Tools } from '../ports/application.ts';
import type { Secrets } from './secrets.ts';

/** Everything that reading a chart or manifests needs. */
export interface SourceReader {
  readonly tools: Tools;
  readonly secrets: Secrets;
  /** Writes to the job's log, and to no report. */
  readonly logToolError: (tool: string, error: string) => void;
}

import { createWriteStream } from 'node:fs';
import type { IncomingHttpHeaders } from 'node:http';
import type { RecordedRequest } from '../../../audit/record.ts';
import type { FarmPod } from './pods.ts';

export interface FarmRequestLine extends RecordedRequest {
  readonly namespace: string;
}

/** Logs a request that reached a pod. The code is 0 if it gets no complete response. */
export type LogFarmRequest = (pod: FarmPod, headers: IncomingHttpHeaders, code: number, latencyMs: number) => void;

/** Opens the file from which the audit learns what every client sent. */
export const openFarmRequestLog = (path: string): LogFarmRequest => {
  const file = createWriteStream(path);
  return ({ identity: { namespace, pod } }, headers, code, latencyMs) => {
    const isSynthetic = headers['user-agent']?.startsWith('canary-rollout') === true;
    const line: FarmRequestLine = {
      at: Date.now(),
      namespace,
      pod,
      code,
      latencyMs,
      ...(isSynthetic && { isSynthetic }),
    };
    file.write(`${JSON.stringify(line)}\n`);
  };
};

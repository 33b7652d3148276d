// Before Kubernetes 1.25, the API server ignores `fieldValidation=Strict`, and drops a misspelt field without a word:
// https://kubernetes.io/blog/2023/04/24/openapi-v3-field-validation-ga/

import type { KubeObject, WriteRequest } from '../kube/objects.ts';
import type { CallResult, Cluster } from '../ports/cluster.ts';
import { asRecord, isRecord, toJson } from '../util/shape.ts';

/** A server-side apply checks fields on every version (sigs.k8s.io/structured-merge-diff, typed/validate.go). */
const UNDECLARED_FIELD_ERROR = /(?<=\s)\.(\S+): field not declared in schema/g;

/** True if the stored object lacks a field that was sent. The API server also omits many that are `false` or empty. */
const lacksSentField = (sent: unknown, stored: unknown): boolean => {
  if (Array.isArray(sent))
    return sent.some((item, index) => lacksSentField(item, Array.isArray(stored) ? stored[index] : undefined));
  if (isRecord(sent)) return Object.entries(sent).some(([key, value]) => lacksSentField(value, asRecord(stored)[key]));
  return sent != null && stored === undefined;
};

/**
 * Dry-runs a write of the user's manifest, and refuses unknown fields as `kubectl apply` does. `fields` is the part of
 * the object that the request writes.
 */
export const sendStrictDryRun = async (
  cluster: Cluster,
  request: WriteRequest,
  fields: unknown,
  signal: AbortSignal,
): Promise<CallResult<KubeObject>> => {
  const result = await cluster.send(request, { dryRun: true, signal });
  // The values of a Secret's `stringData` are stored in `data`.
  const { stringData: _stringData, status: _status, ...sent } = asRecord(fields);
  if (result.kind !== 'ok' || request.dropsUnknownFields || !lacksSentField(sent, result.value)) return result;

  const { ref } = request;
  const metadata = { ...asRecord(sent['metadata']), name: ref.name };
  const body = toJson({ ...sent, apiVersion: ref.apiVersion, kind: ref.kind, metadata });
  const apply = await cluster.send(
    { verb: 'patch', ref, contentType: 'application/apply-patch+yaml', forcesConflicts: true, body },
    { dryRun: true, signal },
  );
  const matches = apply.kind === 'ok' ? [] : [...apply.message.matchAll(UNDECLARED_FIELD_ERROR)];
  if (matches.length === 0) return result;
  return { kind: 'invalid', message: matches.map(([, path]) => `unknown field "${path}"`).join(', '), causes: [] };
};

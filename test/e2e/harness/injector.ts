import fs from 'node:fs';
import https from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { getStringAtPath, getValueAtPath } from './json.ts';
import { getCollectionPath } from './kinds.ts';
import { apiPaths } from './kube.ts';
import { buildNamespaceObject } from './objects.ts';
import type { SuiteContext } from './shop.ts';

export interface PodMutation {
  /** The namespace in which pods are mutated. `labels` selects the pods, and `{}` selects all of them. */
  readonly namespace: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The JSON Patch for each pod. Its first operation's value must have a `name`. */
  readonly patch: readonly object[];
}

const readBody = async (request: AsyncIterable<Buffer>): Promise<string> => {
  const parts: Buffer[] = [];
  for await (const part of request) parts.push(part);
  return Buffer.concat(parts).toString('utf8');
};

const buildAdmissionResponse = (body: string, patch: readonly object[]): string => {
  const uid = getStringAtPath(JSON.parse(body), 'request', 'uid');
  const encodedPatch = Buffer.from(JSON.stringify(patch)).toString('base64');
  const response = { uid, allowed: true, patchType: 'JSONPatch', patch: encodedPatch };
  return JSON.stringify({ apiVersion: 'admission.k8s.io/v1', kind: 'AdmissionReview', response });
};

/** Names the namespace in which the webhook is probed before the case's own namespace exists. */
const getProbeNamespace = (namespace: string): string => `${namespace}-probe`;

const buildWebhookConfiguration = ({ namespace, labels }: PodMutation, port: number, certificate: string): object => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'MutatingWebhookConfiguration',
  metadata: { name: namespace },
  webhooks: [
    {
      name: 'inject.example.com',
      clientConfig: { url: `https://127.0.0.1:${port}/inject`, caBundle: Buffer.from(certificate).toString('base64') },
      rules: [{ apiGroups: [''], apiVersions: ['v1'], resources: ['pods'], operations: ['CREATE'] }],
      namespaceSelector: {
        matchExpressions: [
          { key: 'kubernetes.io/metadata.name', operator: 'In', values: [namespace, getProbeNamespace(namespace)] },
        ],
      },
      objectSelector: { matchLabels: labels },
      sideEffects: 'None',
      admissionReviewVersions: ['v1'],
    },
  ],
});

/**
 * Starts a mutating webhook like a mesh's sidecar injector, and resolves with a function that stops it. It serves the
 * API server's own certificate, which is valid for 127.0.0.1.
 */
export const startMutatingWebhook = async (
  context: SuiteContext,
  mutation: PodMutation,
): Promise<() => Promise<void>> => {
  const { kube, stack } = context;
  const key = fs.readFileSync(join(stack.folders.run, 'certs/apiserver.key'), 'utf8');
  const server = https.createServer({ key, cert: stack.certificate }, (request, response) => {
    void readBody(request).then((body) => {
      response.setHeader('content-type', 'application/json');
      response.end(buildAdmissionResponse(body, mutation.patch));
    });
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as AddressInfo;
  const path = getCollectionPath('MutatingWebhookConfiguration', '');
  const probeNamespace = getProbeNamespace(mutation.namespace);
  await kube.create(apiPaths.namespaces(), buildNamespaceObject(probeNamespace));
  await kube.create(path, buildWebhookConfiguration(mutation, port, stack.certificate));
  await kube.until('the webhook to mutate pods', () => isProbePodMutated(context, probeNamespace, mutation));
  return async () => {
    await kube.call('DELETE', `${path}/${mutation.namespace}`);
    await kube.call('DELETE', `${apiPaths.namespaces()}/${probeNamespace}`);
    server.closeAllConnections();
    await new Promise<void>((resolve) => server.close(() => resolve()));
  };
};

/**
 * Tests the webhook with a dry-run pod. The API server needs a moment to load the webhook, and a new namespace needs
 * one to get its ServiceAccount.
 */
const isProbePodMutated = async (
  { kube }: SuiteContext,
  namespace: string,
  { labels, patch }: PodMutation,
): Promise<boolean> => {
  const { status, body } = await kube.call('POST', `${apiPaths.pods(namespace)}?dryRun=All`, {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'probe', labels },
    spec: { containers: [{ name: 'probe', image: 'probe' }] },
  });
  return status < 300 && JSON.stringify(body).includes(JSON.stringify(getValueAtPath(patch, 0, 'value', 'name')));
};

import { definitionOf, fields, list, type Schema, text, textMap, texts } from './definition.ts';

// The ServiceSplitter CRD follows https://developer.hashicorp.com/consul/docs/reference/config-entry/service-splitter,
// with the fields of github.com/hashicorp/consul-k8s at a507b1d, control-plane/api/v1alpha1/servicesplitter_types.go.
// No Go module proxy serves the official CRD.

const headers = fields({ add: textMap, set: textMap, remove: texts });

/** The weight has no bounds here, because a webhook and Consul itself enforce them. */
const weight: Schema = { type: 'number' };

export const serviceSplitter = definitionOf({
  group: 'consul.hashicorp.com',
  version: 'v1alpha1',
  kind: 'ServiceSplitter',
  plural: 'servicesplitters',
  spec: fields({
    splits: list(
      fields({
        weight,
        service: text,
        serviceSubset: text,
        namespace: text,
        partition: text,
        requestHeaders: headers,
        responseHeaders: headers,
      }),
    ),
  }),
  status: fields({
    conditions: list(
      fields({ type: text, status: text, reason: text, message: text, lastTransitionTime: text }, 'type', 'status'),
    ),
    lastSyncedTime: text,
  }),
});

import { defineInput, formatWorkflowExpression } from './input-definition.ts';

export const LOAD_INPUTS = [
  defineInput({
    name: 'load',
    type: 'yaml',
    example: '/api/orders',
    description: 'HTTP requests to send to both versions, to compare their errors, latency and body size.',
    details:
      'Entries are paths, or `{path, method, body, rate, status, within, port, min-size, latency}`. Needs `pods/proxy`, unless `load-url` is set.',
  }),
  defineInput({
    name: 'load-headers',
    type: 'headers',
    example: `X-Api-Key: ${formatWorkflowExpression('secrets.LOAD_KEY')}`,
    description: 'HTTP headers for `load`.',
    secret: true,
    inConfigFile: false,
  }),
  defineInput({
    name: 'load-url',
    type: 'url',
    defaultDescription: 'the pods, through the API server',
    example: 'https://shop.example',
    description: "The users' address, to send `load` through the router.",
    details: 'Needs `preview`.',
    inConfigFile: false,
  }),
];

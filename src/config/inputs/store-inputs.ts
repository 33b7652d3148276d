import { type InputDefinition, input } from './input-definition.ts';
import { loginInput } from './login-input.ts';

/** None in the config file: each of them has a say in where the credentials go. */
export const VENDOR_INPUTS: readonly InputDefinition[] = [
  input({
    name: 'store',
    inConfigFile: false,
    meaning:
      'a store that does not speak PromQL, such as `datadog`, `cloudwatch` or `opensearch`; `requests`, `failures` and `query` are then in its language',
  }),
  input({
    name: 'store-url',
    inConfigFile: false,
    meaning:
      "its address, unless that is the vendor's usual one: `https://…`, `http://…` or `service://NAMESPACE/NAME:PORT`",
  }),
  input({
    name: 'store-settings',
    inConfigFile: false,
    meaning:
      'one `name: value` per line: what the store needs, such as `region` or `index`; `pod`, the field with the name of the pod; `bucket` and `delay`',
  }),
  input({
    name: 'store-headers',
    secret: true,
    inConfigFile: false,
    meaning: 'headers for the store, one `Name: value` per line',
  }),
  loginInput('store-login', 'the store'),
  input({ name: 'store-ca', inConfigFile: false, meaning: 'certificates that the store is verified with, as PEM' }),
];

// The JSON Schema of `environments` and `services`, whose keys are those at the top of the config file.

const overrides = (description: string, keys: readonly string[], more: object = {}): object => ({
  description,
  type: 'object',
  minProperties: 1,
  additionalProperties: {
    type: ['object', 'null'],
    additionalProperties: false,
    properties: {
      ...Object.fromEntries(keys.map((key) => [key, { anyOf: [{ $ref: `#/properties/${key}` }, { type: 'null' }] }])),
      ...more,
    },
  },
});

export const overridesSchemas = (keys: readonly string[]): Readonly<Record<string, object>> => {
  const ofService = keys.filter((key) => key !== 'deployment');
  return {
    environments: overrides(
      'Overrides per environment, selected by the `environment` input. `null` unsets a key.',
      keys,
    ),
    services: overrides(
      'Overrides per Deployment, selected by the `deployment` input. `null` unsets a key.',
      ofService,
      {
        environments: overrides('Overrides for this service in one of the top-level `environments`.', ofService),
      },
    ),
  };
};

/** Other names of what a preset is for, and of what it finds. */
const WORDS: Readonly<Record<string, string>> = {
  'ingress-nginx': 'nginx',
  'nginx-ingress': 'nginx',
  opentelemetry: 'otel',
  otlp: 'otel',
  'spring-boot': 'http',
  micrometer: 'http',
  grpc: 'http',
  spring: 'http',
  springboot: 'http',
  rack: 'frameworks',
  rails: 'frameworks',
  django: 'frameworks',
  flask: 'frameworks',
  starlette: 'frameworks',
  echo: 'frameworks',
  gin: 'frameworks',
  axum: 'frameworks',
  ktor: 'frameworks',
};

/** The preset that a user names, in its own spelling. */
export const presetNamed = (text: string): string => {
  const lower = text.trim().toLowerCase();
  return Object.hasOwn(WORDS, lower) ? (WORDS[lower] ?? lower) : lower;
};

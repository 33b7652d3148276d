/**
 * An HTTP client that does not follow redirects, limits the size of responses, and redacts secrets from error messages.
 */
export interface Http<Body = string> {
  get(url: string, options: HttpOptions): Promise<HttpResult>;
  /**
   * Sends a request with a body, whose `Content-Type` must be among the headers. A failed request may still have taken
   * effect, so it is not retried unless `retries` is set.
   */
  send(method: 'POST' | 'PUT' | 'PATCH', url: string, body: Body, options: HttpOptions): Promise<HttpResult>;
}

export interface AnyMethodHttp {
  /** Sends a request with any HTTP method, and never retries it. */
  request(method: string, url: string, body: string | null, options: HttpOptions): Promise<HttpResult>;
}

export interface HttpOptions {
  readonly headers: readonly (readonly [name: string, value: string])[];
  /** The PEM certificate of a CA to trust instead of the system's CAs. */
  readonly ca: string | null;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** The maximum response size, by default `MAX_HTTP_RESPONSE_BYTES`. A larger response is `unreachable`. */
  readonly maxResponseBytes?: number;
  /**
   * The number of retries after a network error or a 5xx response. The default for a GET is 2. A response with a
   * Retry-After header is not retried, and neither is a certificate error or an oversized response.
   */
  readonly retries?: number;
  /** Closes the connection after the response, so that a load balancer can choose another server for the next one. */
  readonly closesConnection?: boolean;
}

export type HttpResult =
  | { readonly kind: 'answer'; readonly status: number; readonly body: string; readonly retryAfterMs: number | null }
  | { readonly kind: 'unreachable'; readonly message: string; readonly cause?: HttpFailure };

/** The HTTP failures that callers handle differently from a failed connection. */
export type HttpFailure = 'timeout' | 'too-large' | 'certificate' | 'cut-off';

package shop;

/**
 * Prints how many documents a request renders on this machine. With a fixed number, a cold pod would hardly be slow on a
 * fast machine, or be overloaded on a slow one. Run it with `-Xint`, so that the JIT compiler's progress plays no part.
 */
final class DocumentCount {
  private static final double INTERPRETED_MS_PER_REQUEST = 170;
  private static final int SAMPLES = 300;

  public static void main(String[] args) throws Exception {
    // The fastest sample depends least on the machine's other work.
    double fastestMs = Double.POSITIVE_INFINITY;
    for (int i = 0; i < SAMPLES; i++) {
      long startNanos = System.nanoTime();
      Invoice.render(1);
      fastestMs = Math.min(fastestMs, (System.nanoTime() - startNanos) / 1e6);
    }
    System.out.println(Math.max(1, Math.round(INTERPRETED_MS_PER_REQUEST / fastestMs)));
  }
}

package shop;

import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.*;

/** Defaults of Spring Boot and Micrometer. The image sets VERSION, FAULT and `shop.documents`. */
@SpringBootApplication
@RestController
public class App {
  @GetMapping("/api/{what}")
  ResponseEntity<Map<String, Object>> api(@PathVariable String what) throws Exception {
    Thread.sleep("slow".equals(System.getenv("FAULT")) ? 220 : 20);
    String invoice = Invoice.render(Integer.getInteger("shop.documents", 0));
    return ResponseEntity.ok().header("x-version", System.getenv("VERSION")).body(Map.of("invoice", invoice));
  }

  public static void main(String[] args) {
    SpringApplication.run(App.class, args);
  }
}

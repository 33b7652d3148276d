package shop;

import java.util.Map;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.*;

/** Defaults of Spring Boot and Micrometer. The image sets VERSION. */
@SpringBootApplication
@RestController
public class App {
  @GetMapping("/api/{what}")
  ResponseEntity<Map<String, Object>> api(@PathVariable String what) throws InterruptedException {
    Thread.sleep(20);
    return ResponseEntity.ok().header("x-version", System.getenv("VERSION")).body(Map.of("ok", true));
  }

  public static void main(String[] args) {
    SpringApplication.run(App.class, args);
  }
}

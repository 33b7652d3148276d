// An app that records request durations with the real client_golang, in each form that a latency metric can have.
//
//	GET /observe?code=200&seconds=0.25&times=3   records requests
//	GET /classic, /native, /both, /summary        the metrics endpoint of each form
//	GET /only-native                              the native histogram, without a request counter
package main

import (
	"log"
	"net/http"
	"os"
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"
)

const name = "http_request_duration_seconds"

func main() {
	labels := []string{"code"}
	histogram := func(buckets []float64, factor float64) prometheus.ObserverVec {
		options := prometheus.HistogramOpts{Name: name, Buckets: buckets, NativeHistogramBucketFactor: factor}
		return prometheus.NewHistogramVec(options, labels)
	}
	summary := prometheus.SummaryOpts{Name: name, Objectives: map[float64]float64{0.5: 0.05}}
	forms := map[string]prometheus.ObserverVec{
		"classic": histogram(prometheus.DefBuckets, 0),
		"native":  histogram(nil, 1.1),
		"both":    histogram(prometheus.DefBuckets, 1.1),
		"summary": prometheus.NewSummaryVec(summary, labels),
	}
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{Name: "http_requests_total"}, labels)
	for form, durations := range forms {
		registry := prometheus.NewRegistry()
		registry.MustRegister(requests, durations)
		http.Handle("/"+form, promhttp.HandlerFor(registry, promhttp.HandlerOpts{}))
	}
	onlyNative := prometheus.NewRegistry()
	onlyNative.MustRegister(forms["native"])
	http.Handle("/only-native", promhttp.HandlerFor(onlyNative, promhttp.HandlerOpts{}))
	http.HandleFunc("/observe", func(_ http.ResponseWriter, request *http.Request) {
		code := request.FormValue("code")
		seconds, _ := strconv.ParseFloat(request.FormValue("seconds"), 64)
		times, _ := strconv.Atoi(request.FormValue("times"))
		for range times {
			requests.WithLabelValues(code).Inc()
			for _, durations := range forms {
				durations.WithLabelValues(code).Observe(seconds)
			}
		}
	})
	log.Fatal(http.ListenAndServe(os.Args[1], nil))
}

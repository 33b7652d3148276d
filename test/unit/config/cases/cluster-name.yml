inputs: { cluster-name: " gke_acme-shop_europe-west1-b_production " }

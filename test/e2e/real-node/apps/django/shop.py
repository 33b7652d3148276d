"""Django, gunicorn and django-prometheus with their defaults. The image sets VERSION and FAULT."""
import os
import time

from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.http import HttpRequest, HttpResponse, JsonResponse
from django.urls import include, path

settings.configure(
    ALLOWED_HOSTS=["*"],
    ROOT_URLCONF=__name__,
    INSTALLED_APPS=["django_prometheus"],
    MIDDLEWARE=[
        "django_prometheus.middleware.PrometheusBeforeMiddleware",
        "django_prometheus.middleware.PrometheusAfterMiddleware",
    ],
)
application = get_wsgi_application()


def healthz(_: HttpRequest) -> HttpResponse:
    return HttpResponse("ok")


def orders(_: HttpRequest) -> HttpResponse:
    time.sleep(0.01)
    return JsonResponse({"ok": True}, headers={"x-version": os.environ["VERSION"]})


def pay(request: HttpRequest) -> HttpResponse:
    if os.environ["FAULT"] == "fail-pay":
        raise KeyError("total")
    return orders(request)


# A view without a name is labelled with its function's path, here `shop.healthz`.
urlpatterns = [
    path("healthz", healthz),
    path("api/orders", orders, name="order-list"),
    path("api/pay", pay, name="order-pay"),
    path("", include("django_prometheus.urls")),
]

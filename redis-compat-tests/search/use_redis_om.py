"""Redis OM's models, on the server at REDIS_OM_URL."""

from redis_om import EmbeddedJsonModel, Field, HashModel, JsonModel, Migrator


class Drink(HashModel):
    name: str = Field(index=True)
    price: int = Field(index=True, sortable=True)
    text: str = Field(index=True, full_text_search=True)


class Address(EmbeddedJsonModel):
    city: str = Field(index=True)


class Shop(JsonModel):
    name: str = Field(index=True)
    address: Address
    sells: list[str] = Field(index=True)


def names(*conditions):
    return [drink.name for drink in Drink.find(*conditions).sort_by("price").all()]


sencha = Drink(name="sencha", price=9, text="steamed green tea").save()
Migrator().run()
Migrator().run()
Drink(name="earl grey", price=5, text="scented black tea").save()
Drink(name="mocha", price=7, text="black coffee").save()

assert names() == ["earl grey", "mocha", "sencha"]
assert names(Drink.name == "earl grey") == names(Drink.name.startswith("ear")) == ["earl grey"]
assert names(Drink.name.endswith("cha")) == names(Drink.price > 5) == ["mocha", "sencha"]
assert names(Drink.text % "teas") == names(Drink.name != "mocha") == ["earl grey", "sencha"]
assert names((Drink.price < 6) | (Drink.name << ["mocha", "latte"])) == ["earl grey", "mocha"]
assert names(~(Drink.name == "mocha") & (Drink.price >= 7)) == ["sencha"]
sencha.update(price=1)
assert Drink.find().sort_by("price").first() == sencha
assert Drink.find(Drink.price > 1).delete() == 2 and Drink.find().count() == 1

shop = Shop(name="corner", address=Address(city="São Paulo"), sells=["tea", "cups"]).save()
Shop(name="kiosk", address=Address(city="Oslo"), sells=["tea"]).save()
assert Shop.find(Shop.address.city == "São Paulo").all() == Shop.find(Shop.sells << ["cups"]).all() == [shop]
